import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { LaunchRequest } from '@idunn/authority';
import { type LaunchContract, type SecretGrant, type StateContract, serverStoreOf } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { pin } from '@idunn/kernel/ownership';
import { gatherSecrets, hurried, readSecret, type SecretSources, type SecretValue, variablesOf } from '@idunn/system';
import { DRAFT, makeDirectory, namesIn, placePrivate } from '@idunn/system/files';
import { type ActivationFiles, activationFiles, isSegment } from './activation-directory.ts';

/**
 * The prefix of the secrets that store a login's variables. Most contain only a host or a name, so they are not
 * redacted. Logs hide only the login's URL and password.
 */
export const LOGIN_VARIABLE = 'idunn.login-variable.';

/** For each variable of a login, the name of the secret from which the attendant fills it for a probe command. */
export const loginSecretNames = (state: StateContract | null): Record<string, string> =>
  Object.fromEntries(
    Object.keys(serverStoreOf(state)?.variables ?? {})
      .toSorted()
      .map((variable, index) => [variable, `${LOGIN_VARIABLE}${index}`]),
  );

/** Reads Idunn's private copy of an activation's secrets. Returns none if the directory is gone. */
export async function keptValues(keptDirectory: string): Promise<readonly SecretValue[]> {
  const names = (await namesIn(keptDirectory)).filter((name) => !name.endsWith(DRAFT));
  return Promise.all(names.map(async (name) => ({ name, bytes: await readFile(join(keptDirectory, name)) })));
}

/** The secrets of several activations of one target. If they differ in a value, the one written last counts. */
export async function lastKeptValues(runtime: string, activations: readonly string[]): Promise<Map<string, Buffer>> {
  const all: (SecretValue & { readonly writtenMs: number })[] = [];
  for (const activation of activations) {
    const keptDirectory = activationFiles(runtime, activation).keptSecrets;
    for (const value of await keptValues(keptDirectory)) {
      all.push({ ...value, writtenMs: (await stat(join(keptDirectory, value.name))).mtimeMs });
    }
  }
  return new Map(all.toSorted((a, b) => a.writtenMs - b.writtenMs).map(({ name, bytes }) => [name, bytes]));
}

/** The secret part of an activation's environment. It must never enter a document or a record. */
export const secretVariables = async (
  secrets: readonly SecretGrant[],
  keptDirectory: string,
): Promise<Record<string, string>> =>
  secrets.some(({ variables }) => variables !== undefined) ? variablesOf(secrets, await keptValues(keptDirectory)) : {};

/** Writes each secret twice: for the program and for Idunn. */
export async function placeSecrets(files: ActivationFiles, values: readonly SecretValue[]): Promise<void> {
  if (!values.every(({ name }) => isSegment(name))) throw new TypeError('the name of a secret is not one path segment');
  for (const directory of [files.secrets, files.keptSecrets]) {
    await makeDirectory(directory);
    await Promise.all(values.map(({ name, bytes }) => placePrivate(join(directory, name), bytes)));
  }
}

/** Stores the secrets durably before the program can print them, so that logs can still be redacted after a reboot. */
export const rememberSecrets = async (
  { secretStore }: SecretSources,
  target: string,
  activation: string,
  values: readonly SecretValue[],
): Promise<Outcome<'kept'>> =>
  secretStore?.given === undefined || values.length === 0
    ? ok('kept')
    : secretStore.given.keep(target, activation, values);

/** Whether an activation's secrets differ from the current values. An unreadable secret counts as changed. */
export async function secretsChanged(
  launch: LaunchContract,
  keptDirectory: string,
  sources: SecretSources,
): Promise<boolean> {
  const gathered = await gatherSecrets(launch.secrets, sources);
  if (!gathered.ok) return true;
  for (const { name, bytes } of gathered.value) {
    const givenBytes = await readFile(join(keptDirectory, name)).catch(() => null);
    if (givenBytes !== null && !givenBytes.equals(bytes)) return true;
  }
  return false;
}

/**
 * Updates the secrets of an activation that was minted ahead, just before it starts. An unreadable secret keeps its old
 * value, so that an unreachable vault cannot keep a service down (I9).
 */
export async function refreshSecrets(
  { target, activation: { activation }, launch }: LaunchRequest,
  files: ActivationFiles,
  sources: SecretSources,
): Promise<void> {
  const oldValues = await keptValues(files.keptSecrets);
  const reads = launch.secrets.map(async (secret): Promise<readonly SecretValue[]> => {
    const { name } = secret;
    const read = await readSecret(hurried(secret), sources);
    const old = oldValues.find((value) => value.name === name);
    return !read.ok || old === undefined || old.bytes.equals(read.value) ? [] : [{ name, bytes: read.value }];
  });
  const changed = (await Promise.all(reads)).flat();
  if (changed.length === 0 || !(await rememberSecrets(sources, target, activation, changed)).ok) return;
  // Pin the directory, because a process of the program's user may have put a link here for root to follow.
  await using secretsDirectory = await pin(files.secrets);
  if (secretsDirectory?.status.isDirectory() !== true) throw new Error(`${files.secrets} is not a directory`);
  const owner = launch.identity === undefined ? undefined : secretsDirectory.status;
  for (const { name, bytes } of changed) {
    await placePrivate(join(secretsDirectory.path, name), bytes, owner);
    await placePrivate(join(files.keptSecrets, name), bytes);
  }
}
