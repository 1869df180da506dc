import type { KeyAnswer } from '@idunn/client';
import { createKeyFile, type KeyRecord, keyRecordPath, loadKeyRecord } from '@idunn/kernel';
import { type CommonOptions, openContext, refuse, show } from '../context.ts';
import type { OperationOptions } from '../deploy/restart.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { run } from '../follow/submit.ts';
import { instantMs } from '../program/when.ts';
import { printJson, printLines } from '../render/print.ts';
import { table } from '../render/table.ts';
import { defaultKeyFile, plain } from './authorize.ts';

/** `idunn key list`: the public halves of the fleet's keys. */
export async function listKeys(environment: Environment, options: CommonOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, style } = opened.value;
  return show(opened.value, client.keys(), ({ keys, unreadable }) =>
    table([
      ['name', 'purpose', 'key id', 'public key'].map(style.dim),
      ...keys.map(({ name, purpose, keyId, publicKey }) => [name, purpose, keyId, publicKey]),
      ...unreadable.map(({ name, refusal }) => [name, 'unknown', refusal.code, refusal.reason]),
    ]),
  );
}

/** `idunn key show NAME`. The private half is never shown. It is a file that only its owner can read. */
export async function showKey(environment: Environment, name: string, options: CommonOptions): Promise<number> {
  if (/^(?:\.{0,2}|~)\//.test(name)) return showKeyFile(environment, name, options);
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const answer = await opened.value.client.keys();
  if (!answer.ok) return refuse(environment, options.json ?? false, answer.refusal);

  const key = answer.value.keys.find((entry) => entry.name === name);
  const unreadable = answer.value.unreadable.find((entry) => entry.name === name)?.refusal;
  const missing = { code: 'key-unknown', reason: `the fleet has no key ${name}`, remedy: 'Run idunn key list.' };
  const keyAnswer =
    key === undefined
      ? { ok: false as const, refusal: unreadable ?? missing }
      : { ok: true as const, value: { schema: 'idunn.key/v1', ...key } };
  return show(opened.value, Promise.resolve(keyAnswer), keyLines);
}

/** `idunn key create TARGET`: creates a target's service signer before its first `up`. */
export async function createKey(environment: Environment, target: string, options: CommonOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(opened.value, opened.value.client.createKey(target), keyLines);
}

/** Shows the public half of a personal key. */
async function showKeyFile(environment: Environment, file: string, options: CommonOptions): Promise<number> {
  const record = await loadKeyRecord(keyRecordPath(file));
  return record.ok
    ? printKey(environment, file, record.value, options)
    : refuse(environment, options.json ?? false, plain(record.refusal));
}

/** `idunn key authorizer|publisher [FILE]`: creates a personal key. The daemon never sees its private half. */
export async function createPersonalKey(
  environment: Environment,
  role: 'authorizer' | 'publisher',
  givenFile: string | undefined,
  options: CommonOptions & { readonly until: string },
): Promise<number> {
  const file = givenFile ?? defaultKeyFile(environment, role);
  const notBeforeMs = environment.nowMs();
  const notAfterMs = instantMs(options.until, notBeforeMs);
  if (notAfterMs <= notBeforeMs) {
    const reason = `--until ${options.until} is in the past`;
    refuse(environment, options.json ?? false, { code: 'words-invalid', reason, remedy: 'Give a later time.' });
    return EXIT.usage;
  }

  const purpose = role === 'publisher' ? role : 'release-authorization';
  const created = await createKeyFile(file, { purpose, notBeforeMs, notAfterMs });
  if (!created.ok) return refuse(environment, options.json ?? false, plain(created.refusal));
  const code = printKey(environment, file, created.value.record, options);
  if (options.json !== true && role === 'authorizer') {
    printLines(environment.out, ['', `In the binding: authorizers = ["${created.value.record.publicKey}"]`]);
  }
  return code;
}

function printKey(environment: Environment, name: string, record: KeyRecord, { json }: CommonOptions): number {
  const { purpose, keyId, publicKey, notBefore: createdAt } = record;
  const key: KeyAnswer = { name, purpose, keyId, publicKey, createdAt };
  if (json === true) printJson(environment, { schema: 'idunn.key/v1', ...key });
  else printLines(environment.out, keyLines(key));
  return EXIT.done;
}

const keyLines = ({ name, purpose, keyId, publicKey, createdAt, builder }: KeyAnswer): string[] => [
  ...table([
    ['name', name],
    ['purpose', purpose],
    ['key id', keyId],
    ['public key', publicKey],
    ['created', createdAt ?? 'not recorded'],
  ]),
  ...(builder === undefined
    ? []
    : ['', `In a policy’s [trust]: builders = [{ id = "${builder}", key = "${publicKey}" }]`]),
  ...(purpose === 'publisher' ? ['', `In a policy’s [trust]: publishers = [{ key = "${publicKey}" }]`] : []),
];

/**
 * `idunn key rotate TARGET`: creates a new service signer, then redeploys the running commit to put it into use. After
 * a failure, repeating the command continues from where it stopped.
 */
export async function rotateKey(environment: Environment, target: string, options: OperationOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, json } = opened.value;
  const created = await client.rotateKey(target, options.reason);
  const status = created.ok ? await client.status(target) : created;
  if (!created.ok || !status.ok) return show(opened.value, Promise.resolve(created.ok ? status : created), () => []);
  if (json) printJson(environment, { schema: 'idunn.key/v1', ...created.value });
  else printLines(environment.out, keyLines(created.value));

  const admitted = status.value.targets.find((entry) => entry.target === target)?.admitted ?? null;
  if (admitted === null) return EXIT.done;
  const operationId = options.operationId ?? environment.freshId('op');
  return run(opened.value, { kind: 'up', operationId, target, ref: admitted.revision }, options);
}
