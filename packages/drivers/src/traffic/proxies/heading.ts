import { digestJson } from '@idunn/kernel';

/** Adds a first line with a digest of the rest, for a file in a proxy's configuration. */
export const withHeading = (text: string): string =>
  `# Written by Idunn; do not edit. ${digestJson(text).slice(-24)}\n${text}`;

/** Distinguishes a manually edited file from one that is merely out of date. */
export const isAsWritten = (text: string): boolean => text === withHeading(text.slice(text.indexOf('\n') + 1));
