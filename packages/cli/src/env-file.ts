import { decodeText, SECRET_NAME, SECRET_NAME_RULE } from '@idunn/kernel/text';

/** A fault names its line and never quotes it: the line may hold a value (F30). */
export type EnvFile = { readonly values: ReadonlyMap<string, string> } | { readonly faults: readonly string[] };

const IGNORED = /^\s*(?:#.*)?$/;
const ASSIGNMENT = /^\s*(?:export\s+)?([^\s=#]+)\s*=(.*)$/s;
/** Up to the closing quote, which may be on a later line. Only double quotes know escapes. */
const QUOTED = /^(?:"((?:\\.|[^"\\])*)"|'([^']*)'|`([^`]*)`)(.*)$/s;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '"': '"', '\\': '\\', $: '$' };

/**
 * Reads an env file as dotenv and Compose do, but expands no variable. Those parsers skip a line that they do not
 * understand, which would lose a secret silently; here it is a fault. The last of two assignments wins.
 */
export function parseEnvFile(bytes: Uint8Array): EnvFile {
  const decoded = decodeText(bytes);
  if ('fault' in decoded) return { faults: [`line ${decoded.fault.line}: it is not text; save the file as UTF-8`] };
  const lines = decoded.text.split('\n');
  const values = new Map<string, string>();
  const faults: string[] = [];
  for (let at = 0; at < lines.length; at++) {
    const line = lines[at] ?? '';
    if (IGNORED.test(line)) continue;
    const fault = (why: string): void => void faults.push(`line ${at + 1}: ${why}`);
    const [, name, rest = ''] = ASSIGNMENT.exec(line) ?? [];
    if (name === undefined) fault('expected NAME=VALUE; a value of several lines needs quotes');
    else if (!SECRET_NAME.test(name)) fault(`a name ${SECRET_NAME_RULE}`);
    else if (!/^\s*["'`]/.test(rest)) values.set(name, rest.replace(/\s#.*$/s, '').trim());
    else {
      const quoted = QUOTED.exec([rest.trimStart(), ...lines.slice(at + 1)].join('\n'));
      if (quoted === null) return { faults: [...faults, `line ${at + 1}: the quote is never closed`] };
      const [, double, single, back, after = ''] = quoted;
      const inside = double ?? single ?? back ?? '';
      at += inside.split('\n').length - 1;
      if (!IGNORED.test(after.split('\n', 1)[0] ?? '')) fault('there is text after the closing quote');
      values.set(name, double === undefined ? inside : inside.replaceAll(/\\(.)/g, (all, one) => ESCAPES[one] ?? all));
    }
  }
  return faults.length > 0 ? { faults } : { values };
}
