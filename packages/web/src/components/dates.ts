type Instant = string | number;

const formatAs = (options: Intl.DateTimeFormatOptions) => {
  let format: Intl.DateTimeFormat | undefined;
  return (at: Instant): string => (format ??= new Intl.DateTimeFormat(undefined, options)).format(new Date(at));
};

/** Dates and times are in the browser's language and time zone. */
export const dayText = formatAs({ dateStyle: 'medium' });
export const clockText = formatAs({ timeStyle: 'medium', hourCycle: 'h23' });
export const dateTimeText = (at: Instant): string => `${dayText(at)}, ${clockText(at)}`;
