// A dump mixes character sets and binary values. So its text is held as a byte string: each character is one byte.

export const toBytes = (text: string): string => Buffer.from(text).toString('latin1');
export const fromBytes = (bytes: string): string => Buffer.from(bytes, 'latin1').toString();

/** The sources of patterns for a string literal, and for a name with or without quotes. */
export const STRING: string = String.raw`'(?:[^'\\]|\\[^]|'')*'`;
export const NAME: string = String.raw`(?:\x60(?:[^\x60]|\x60\x60)*\x60|'[^']*'|"[^"]*"|[\w$%\x80-\xff]+)`;

export const unquoted = (name: string): string => name.replace(/^[`'"]|[`'"]$/g, '').replaceAll('``', '`');

const ESCAPES: Readonly<Record<string, string>> = { '\0': '\\0', '\n': '\\n', '\r': '\\r', '\\': '\\\\', "'": "\\'" };
const ESCAPED = new RegExp(`[${Object.values(ESCAPES).join('')}]`, 'g');

export const stringLiteral = (bytes: string): string => `'${bytes.replace(ESCAPED, (one) => ESCAPES[one] ?? one)}'`;

/** Writes a number as a DOUBLE. Without an exponent, the server would read a decimal number. */
export const doubleLiteral = (digits: string): string => (digits.includes('e') ? digits : `${digits}e0`);
