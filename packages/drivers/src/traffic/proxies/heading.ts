import { digestJson } from '@idunn/kernel';

/** The first line of a file in a proxy's configuration vouches for the rest. */
export const withHeading = (text: string): string =>
  `# Written by Idunn; do not edit. ${digestJson(text).slice(-24)}\n${text}`;

/** Tells an edit from a file that is merely out of date. */
export const isAsWritten = (text: string): boolean => text === withHeading(text.slice(text.indexOf('\n') + 1));
