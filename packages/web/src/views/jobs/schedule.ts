/** A daily schedule in words, and any other as it was written. */
export function scheduleText(cron: string, timeZone: string): string {
  const [, minute = '', hour] = /^(\d+) (\d+) \* \* \*$/.exec(cron) ?? [];
  return `${hour ? `daily at ${hour}:${minute.padStart(2, '0')}` : `on the schedule ${cron}`} (${timeZone})`;
}
