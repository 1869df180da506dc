// The option `--allow`, by which the machine's owner adds to agent.toml.
import { existsSync } from 'node:fs';
import { readFile, realpath } from 'node:fs/promises';
import { basename } from 'node:path';
import { parseAgentFile } from '@idunn/config';
import { withSetting, withTopLevel } from '@idunn/config/toml';
import { type Outcome, ok, refusal, refused, replaceFile } from '@idunn/kernel';
import { quotedPath } from '@idunn/kernel/ownership';

const NEW_FILE = '# What the fleet may do here. agent.example.toml explains the keys.\nschema = "idunn.agent/v1"\n';
const WORD = /^(?:(targets|powers|places|programs)|grants\.([a-z0-9-]+))=(.+)$/s;

export const listOf = (words: readonly string[]): string => `[${words.map((word) => JSON.stringify(word)).join(', ')}]`;

export interface Allowance {
  readonly targets: readonly string[];
  readonly powers: readonly string[];
  readonly places: readonly string[];
  readonly grants: Readonly<Record<string, readonly string[]>>;
}

/** Formats the option for a shell. A repository chooses the text of a grant, so each word is quoted where needed. */
export function allowOption({ targets, powers, places, grants }: Allowance): string {
  const words = [
    ...targets.map((target) => `targets=${target}`),
    ...(powers.length === 0 ? [] : [`powers=${powers.join(',')}`]),
    ...places.map((place) => `places=${place}`),
    ...Object.entries(grants).flatMap(([target, targetGrants]) =>
      targetGrants.map((grant) => `grants.${target}=${grant}`),
    ),
  ];
  return ['--allow', ...words.map((word) => (/^[\w=:,./-]+$/.test(word) ? word : quotedPath(word)))].join(' ');
}

/** A key for `[programs]` that is not taken. */
export function programLabel(path: string, taken: ReadonlySet<string>): string {
  const baseLabel = /[A-Za-z0-9][\w-]{0,40}/.exec(basename(path))?.[0] ?? 'program';
  let name = baseLabel;
  for (let count = 2; taken.has(name); count++) name = `${baseLabel}-${count}`;
  return name;
}

/** Returns the text of agent.toml with one `key=value` word of `--allow` added. */
function withWord(text: string, word: string, file: string): Outcome<string> {
  const before = parseAgentFile(text, file);
  if (!before.ok) return before;
  const [, key, target = '', value] = WORD.exec(word) ?? [];
  if (value === undefined) {
    const remedy = 'Write targets=NAME, powers=POWER,POWER, places=PATH, programs=PATH or grants.NAME=GRANT.';
    return refused(refusal('request-invalid', `--allow does not understand ${word}.`, { remedy }));
  }

  if (key === 'targets' || key === 'powers' || key === 'places') {
    const added = key === 'places' ? [value] : value.split(',');
    return ok(withTopLevel(text, key, listOf([...new Set([...before.value[key], ...added])])));
  }
  if (key === 'programs') {
    const { programs } = before.value;
    if (Object.values(programs).includes(value)) return ok(text);
    return ok(withSetting(text, key, programLabel(value, new Set(Object.keys(programs))), JSON.stringify(value)));
  }
  const existingGrants = new Map(Object.entries(before.value.grants)).get(target) ?? [];
  return ok(withSetting(text, 'grants', target, listOf([...new Set([...existingGrants, value])])));
}

/** Adds all of the words to agent.toml, or none if one is invalid. Creates the file if it is missing. */
export async function allow(file: string, words: readonly string[]): Promise<Outcome<unknown>> {
  const realPath = existsSync(file) ? await realpath(file) : null;
  let text = realPath === null ? NEW_FILE : (await readFile(realPath, 'utf8')).replaceAll(/^\ufeff|\r(?=\n)/g, '');
  for (const word of words) {
    const edited = withWord(text, word, file);
    if (!edited.ok) return edited;
    text = edited.value;
  }

  const after = parseAgentFile(text, file);
  if (!after.ok) return refused({ ...after.refusal, remedy: 'Correct the value after --allow. Nothing was written.' });
  const written = await replaceFile(realPath ?? file, text);
  return written.kind === 'failed' ? refused(refusal('files-unusable', written.because)) : ok(null);
}
