import { createReadStream } from 'node:fs';
import { join, resolve } from 'node:path';
import { type Outcome, ok, refusal } from '@idunn/kernel';
import { boundTargets } from '../bound.ts';
import { type CommonOptions, openContext, refuse, withSuggestion } from '../context.ts';
import { changeAuthorizedKeys, ownProgram, readAuthorizedKeys } from '../edge/authorized-keys-file.ts';
import type { Environment } from '../edge/environment.ts';
import { readUpTo } from '../edge/secret-input.ts';
import { EXIT } from '../exit.ts';
import { printJson, printLines } from '../render/print.ts';
import { table } from '../render/table.ts';
import { publicKeyOf, restrictedKeysIn, restrictedLine, withLine, withoutKey } from './authorized-keys.ts';
import { isAnothersDaemon } from './no-greeting.ts';
import type { Restriction } from './permit.ts';

export interface AccessOptions extends CommonOptions {
  readonly file?: string;
  readonly print?: boolean;
}

const KEY_LIMIT_BYTES = 16 * 1024;

const fileOf = ({ directory, home }: Environment, { file }: AccessOptions): string =>
  file === undefined ? join(home, '.ssh/authorized_keys') : resolve(directory, file);

/** `idunn access add TARGET NAME [PUBLIC-KEY]`. */
export async function addAccess(
  environment: Environment,
  { target, name }: Restriction,
  keyFile: string,
  options: AccessOptions,
): Promise<number> {
  const json = options.json ?? false;
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, json, opened.refusal);
  const fleet = opened.value.located.directory;
  const targets = (await boundTargets(fleet)) ?? [];
  if (!targets.includes(target)) {
    const unknown = refusal('target-unknown', `this fleet has no binding for the service ${target}`, {
      detail: { targets, unknownName: target },
    });
    return refuse(environment, json, withSuggestion(unknown));
  }
  const bytes = await (keyFile === '-'
    ? environment.secretInput?.({ text: 'Paste the public key (hidden): ', endsWith: 'line' }, KEY_LIMIT_BYTES)
    : readUpTo(createReadStream(resolve(environment.directory, keyFile)), KEY_LIMIT_BYTES));
  const key = publicKeyOf(bytes?.toString('utf8') ?? '');
  if (!key.ok) return refuse(environment, json, key.refusal);
  const line = restrictedLine(await ownProgram(), { fleet, name, target, addedMs: environment.nowMs() }, key.value);
  if (!line.ok) return refuse(environment, json, line.refusal);
  if (options.print === true) {
    if (json) printJson(environment, { schema: 'idunn.access-line/v1', line: line.value });
    else printLines(environment.out, [line.value]);
    return EXIT.done;
  }
  // The key logs in as this user, so it could never deploy to another user's daemon. A daemon that is merely
  // unreachable is fine.
  const reached = await opened.value.client.version();
  if (!reached.ok && isAnothersDaemon(reached.refusal)) return refuse(environment, json, reached.refusal);
  const file = fileOf(environment, options);
  const add = (text: string): Outcome<string> => withLine(text, line.value, name, key.value);
  const added = await changeAuthorizedKeys(file, environment.user.uid, add);
  const may = `The key ${name} in ${file} may run idunn up ${target}, and nothing else.`;
  return tell(environment, options, added, may, `Use it with IDUNN_HOST=ssh://${environment.user.name}@SERVER.`);
}

/** `idunn access list`. */
export async function listAccess(environment: Environment, options: AccessOptions): Promise<number> {
  const file = fileOf(environment, options);
  const text = await readAuthorizedKeys(file);
  const rows = restrictedKeysIn(text).map(({ name, target, fleet, fingerprint }) => [name, target, fleet, fingerprint]);
  const lines = table([['name', 'may deploy', 'fleet', 'fingerprint'], ...rows]);
  return tell(environment, options, ok(text), ...(rows.length === 0 ? [`${file} has no restricted key.`] : lines));
}

/** `idunn access remove NAME`. */
export async function removeAccess(environment: Environment, name: string, options: AccessOptions): Promise<number> {
  const file = fileOf(environment, options);
  const removed = await changeAuthorizedKeys(file, environment.user.uid, (text) => withoutKey(text, name));
  return tell(environment, options, removed, `The key ${name} is removed from ${file}.`);
}

function tell(environment: Environment, options: AccessOptions, text: Outcome<string>, ...lines: string[]): number {
  if (!text.ok) return refuse(environment, options.json ?? false, text.refusal);
  const file = fileOf(environment, options);
  if (options.json) printJson(environment, { schema: 'idunn.access/v1', file, keys: restrictedKeysIn(text.value) });
  else printLines(environment.out, lines);
  return EXIT.done;
}
