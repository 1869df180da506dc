const NEEDS_NO_QUOTES = /^[\w@%+=:,./-]*$/;
/**
 * Older versions of Compose misread a backslash before the closing quote, so backslashes and quotes are written in
 * octal.
 */
const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\0134', '"': '\\0042', $: '$$', '\n': '\\n', '\r': '\\r' };

/** Variables as an env file. An app may read it too, so each value has the plainest form that keeps it exact. */
export const envFileOf = (variables: Readonly<Record<string, string>>, how?: 'interpolated'): Buffer =>
  Buffer.from(
    Object.entries(variables)
      .map(([name, value]) => `${name}=${how === undefined ? quoted(value) : withReferences(value)}\n`)
      .join(''),
  );

/** Quotes a value, but leaves each `$NAME` for Compose to fill in. */
const withReferences = (value: string): string =>
  `"${value.replaceAll(/[\\"\n\r]/g, (character) => ESCAPES[character] ?? character)}"`;

function quoted(value: string): string {
  if (NEEDS_NO_QUOTES.test(value)) return value;
  if (!/['\\\r\n]/.test(value)) return `'${value}'`;
  return `"${value.replaceAll(/[\\"$\n\r]/g, (character) => ESCAPES[character] ?? character)}"`;
}

const ASSIGNMENT = /^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*[=:][ \t]*(?:"(?:\\[^]|[^"\\])*"|'[^']*')?.*/gm;

/** The line that assigns each variable. Of several, the last counts. */
export const assignmentsIn = (text: string): ReadonlyMap<string, string> =>
  new Map(Array.from(text.matchAll(ASSIGNMENT), ([line, name = '']) => [name, line]));

/** The value of an assignment, without the quotes around it. Escapes and references stay as they are written. */
export const writtenValueOf = (line: string): string =>
  line
    .replace(/^[^=:]*[=:]/, '')
    .trim()
    .replace(/^(["'])(.*)\1$/s, '$2');

export const assignedIn = (text: string): readonly string[] => [...assignmentsIn(text).keys()];

/** Replaces the lines of these variables, and appends those that the file lacks. `null` deletes a line. */
export function withAssignments(text: string, lines: ReadonlyMap<string, string | null>): string {
  const present = assignmentsIn(text);
  const edited = text.replaceAll(ASSIGNMENT, (line, name: string) =>
    lines.has(name) ? (lines.get(name) ?? '') : line,
  );
  const added = [...lines].flatMap(([name, line]) => (present.has(name) || line === null ? [] : `${line}\n`));
  return [edited, added.length > 0 && /[^\n]$/.test(edited) ? '\n' : '', ...added].join('');
}

/**
 * Writes variables into an env file, replacing their old lines. They go first, so that other lines can use them. The
 * lines of `removed` are deleted.
 */
export function editedEnvFile(
  text: string,
  variables: Readonly<Record<string, string>>,
  removed: readonly string[] = [],
): Buffer {
  const rest = text
    .replace(/^\uFEFF/, '')
    .replaceAll(ASSIGNMENT, (line, name) => (Object.hasOwn(variables, name) || removed.includes(name) ? '' : line));
  return Buffer.concat([envFileOf(variables), Buffer.from(rest)]);
}

/** The value of one of Compose's own settings in an env file, if it is a plain one. */
export const settingIn = (text: string, name: string): string | undefined =>
  new RegExp(String.raw`^(?:export\s+)?${name}\s*=\s*["']?([^\s"'#$]+)`, 'm').exec(text)?.[1];
