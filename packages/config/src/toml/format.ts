// Writes keys and values in TOML.

/** Quotes a string. A string of JSON is one of TOML too, once DEL is escaped. */
export const quoted = (text: string): string => JSON.stringify(text).replaceAll('\u007f', '\\u007f');

/** Formats a text as a multi-line literal string, or quotes it if such a string cannot hold it. */
export const multiLine = (text: string): string => (/'''|[^\P{Cc}\n]/u.test(text) ? quoted(text) : `'''\n${text}'''`);

/** Formats a key, unquoted if TOML allows that. */
export const keyOf = (name: string): string => (/^[A-Za-z0-9_-]+$/.test(name) ? name : quoted(name));

/** Formats a value on one line. */
export const inline = (value: unknown): string => formatted(value, keyOf);

/** Formats a value on one line, in the daemon's spelling: it also quotes a key that has a hyphen. */
export const tomlOf = (value: unknown): string =>
  formatted(value, (name) => (/^\w+$/.test(name) ? name : quoted(name)));

function formatted(value: unknown, formatKey: (name: string) => string): string {
  if (Array.isArray(value)) return `[${value.map((one) => formatted(one, formatKey)).join(', ')}]`;
  if (typeof value !== 'object' || value === null) return typeof value === 'string' ? quoted(value) : String(value);
  const pairs = Object.entries(value).map(([key, one]) => `${formatKey(key)} = ${formatted(one, formatKey)}`);
  return `{ ${pairs.join(', ')} }`;
}

/** Formats each key with its value as one line, without a line ending. */
export const settingLines = (values: object): string[] =>
  Object.entries(values).map(([key, value]) => `${keyOf(key)} = ${tomlOf(value)}`);

/** Formats a table to append to a file, with a blank line above its header. */
export function tableText(name: string, values: object): string {
  const lines = settingLines(values).map((line) => `${line}\n`);
  return `\n[${name}]\n${lines.join('')}`;
}
