import { ENV_FORMATS, type EnvEntry, type EnvFault, type EnvFormat, parseEnvFile } from '@idunn/install/env-file';
import { SECRET_NAME } from '@idunn/kernel/text';

const LINES_SHOWN = 10;
const VARIABLE_NAME = /^[A-Za-z_]\w*$/;
/** References that a shell, Compose, Coolify, 1Password, dotenvx or SOPS would expand. */
const REFERENCE = /\$\{|\$\(|^\$[A-Za-z_]\w*$|^\{\{.+\}\}$|^op:\/\/|^encrypted:|^ENC\[/;
/** References that only some tools would expand: Next.js and Vite do, and Node's dotenv does not. */
const EMBEDDED = /\$\w|`[^`]+`/;

export interface ImportedSecret extends EnvEntry {
  /** The name under which the value is stored. */
  readonly secret: string;
}

export interface EnvImport {
  readonly secrets: readonly ImportedSecret[];
  readonly faults: readonly EnvFault[];
  /** What the user should check. A note names lines and variables, never a value (F30). */
  readonly notes: readonly string[];
}

export interface ImportOptions {
  readonly format?: EnvFormat;
  readonly allowEmpty?: boolean;
}

/**
 * Decides what to store from an env file. `stored` names the secrets that have a value. The last of two assignments
 * wins.
 */
export function planImport(bytes: Uint8Array, stored: ReadonlySet<string>, options: ImportOptions): EnvImport {
  const file = parseEnvFile(bytes, options.format);
  const lastByName = new Map(file.entries.map((entry) => [entry.name, entry]));
  // Same naming as `idunn env set --secret` uses for a variable that begins with an underscore.
  const candidates = [...lastByName.values()].map((variable) => ({
    ...variable,
    secret: variable.name.replace(/^_/, 'env._'),
  }));
  const misnamed = candidates.filter(({ secret }) => !SECRET_NAME.test(secret));
  const why = 'the name of a secret has up to 100 characters, and does not end in .draft';
  const faults = [...file.faults, ...misnamed.map(({ line }) => ({ line, why }))];
  if (faults.length > 0) return { secrets: [], faults, notes: [] };

  const whyLeftOut = ({ secret, value }: ImportedSecret): string | null => {
    if (value === '[SENSITIVE]') return 'is a placeholder for a sensitive value, and was not stored';
    if (value.trim() !== '' || options.allowEmpty === true) return null;
    if (stored.has(secret)) return 'is empty, so the stored value stays; --allow-empty replaces it';
    return file.format === 'vercel' ? 'is empty, as Vercel leaves a sensitive value, and was not stored' : null;
  };
  const mayBeExpanded = file.format === null || file.format === 'dotenv';
  const remarks = (variable: ImportedSecret): (string | false)[] => [
    variable.value.trim() === '' && 'is empty',
    variable.doubt === undefined
      ? (REFERENCE.test(variable.value) || (mayBeExpanded && EMBEDDED.test(variable.value))) &&
        'looks like a reference or a command, and was stored as that text'
      : `was stored as text, but ${variable.doubt}; --format names the file’s tool`,
    file.format === 'vercel' &&
      /[\n\r]/.test(variable.value) &&
      'got a line break for each \\n; Vercel writes both alike',
    file.format === 'docker' && /^(["']).*\1$/.test(variable.value) && 'keeps its quotes, as it does with Docker',
    !VARIABLE_NAME.test(variable.name) && 'needs another name as a variable: letters, digits and underscores',
  ];

  const noteFor = ({ line, name }: EnvEntry, text: string): string => `Line ${line}: ${name} ${text}.`;
  const replaced = file.entries.filter(({ name, value }) => lastByName.get(name)?.value !== value);
  const secrets = candidates.filter((variable) => whyLeftOut(variable) === null);
  const notes = [
    ...replaced.map((variable) =>
      noteFor(variable, `is set again in line ${lastByName.get(variable.name)?.line}, which counts`),
    ),
    ...candidates.flatMap((variable) => {
      const leftOut = whyLeftOut(variable);
      return (leftOut === null ? remarks(variable) : [leftOut]).flatMap((text) =>
        text === false ? [] : noteFor(variable, text),
      );
    }),
    ...(file.format === 'dotenv' || file.format === 'kamal'
      ? cutAtHash(bytes, secrets).map((variable) => noteFor(variable, 'ends at its #'))
      : []),
    ...(file.format === null ? disagreements(bytes, secrets) : []),
  ];
  return { secrets, faults, notes };
}

/** Finds the entries that were cut at a `#`. dotenv and Kamal start a comment even in the middle of a word. */
function cutAtHash(bytes: Uint8Array, entries: readonly EnvEntry[]): readonly EnvEntry[] {
  const uncutValues = new Map(parseEnvFile(bytes).entries.map(({ line, value }) => [line, value]));
  return entries.filter(({ line, value }) => uncutValues.get(line)?.startsWith(`${value}#`));
}

/** Notes on the lines that another tool would read differently, for each tool that can parse the whole file. */
function disagreements(bytes: Uint8Array, entries: readonly EnvEntry[]): string[] {
  const formatsByLines = new Map<string, EnvFormat[]>();
  // Skip Vercel's format, because its files identify themselves.
  for (const format of ENV_FORMATS.filter((formatName) => formatName !== 'vercel')) {
    const other = parseEnvFile(bytes, format);
    const otherValues = new Map(other.entries.map(({ line, value }) => [line, value]));
    const lines = entries.filter(({ line, value }) => otherValues.get(line) !== value).map(({ line }) => line);
    if (other.faults.length > 0 || lines.length === 0) continue;
    const more = lines.length > LINES_SHOWN ? ` and ${lines.length - LINES_SHOWN} more` : '';
    const linesText = `${lines.length === 1 ? 'line' : 'lines'} ${lines.slice(0, LINES_SHOWN).join(', ')}${more}`;
    formatsByLines.set(linesText, [...(formatsByLines.get(linesText) ?? []), format]);
  }
  return [...formatsByLines].map(
    ([lines, formats]) =>
      `If the file was for ${formats.map((formatName) => TOOLS[formatName] ?? formatName).join(' or ')}, ` +
      `import it again with --format ${formats.join(' or ')}: that gives another value for ${lines}.`,
  );
}

const TOOLS: Readonly<Partial<Record<EnvFormat, string>>> = {
  compose: 'Compose',
  docker: 'docker run --env-file',
  dokku: 'Dokku',
  dotenv: 'Node’s dotenv',
  kamal: 'Kamal',
  shell: 'a shell',
};
