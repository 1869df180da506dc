import { isUtf8 } from 'node:buffer';
import type { SecretGrant } from '@idunn/config';
import { type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { readSecretFile } from '@idunn/kernel/ownership';
import { bareLine } from '@idunn/kernel/text';
import { runSecretCommand } from './command.ts';
import type { SecretValue } from './records.ts';
import { notSet, type SecretStore } from './store.ts';

/** The part of a secret store that starting a program needs. An agent has only the values that the daemon sent it. */
export interface StoredSecrets extends Pick<SecretStore, 'read'>, Partial<Pick<SecretStore, 'given'>> {
  list(target: string): Promise<readonly { readonly name: string }[]>;
}

/** The dependencies for reading secrets. */
export interface SecretSources {
  /** If omitted, stored secrets are unavailable. */
  readonly secretStore?: StoredSecrets;
  /** The home directory of the daemon's user, where commands find their configuration. */
  readonly home?: string;
  readonly timers: Timers;
  /** The value that came from another machine of a region; `null` if none came, or if this machine's file is newer. */
  readonly carried?: (secret: SecretGrant) => Promise<Buffer | null>;
}

/** The shortened timeout for a secret's command when a previous value is available. */
const PATIENCE_MS = 5_000;

export const hurried = (secret: SecretGrant): SecretGrant =>
  'command' in secret ? { ...secret, timeoutMs: Math.min(secret.timeoutMs, PATIENCE_MS) } : secret;

/** How many secrets are read at once for one launch or build step. */
const AT_ONCE = 8;

/** The current value of one secret from any source. A refusal never includes the value. */
export async function readSecret(secret: SecretGrant, sources: SecretSources): Promise<Outcome<Buffer>> {
  const read = await readOrCarried(secret, sources);
  const [variable] = secret.variables ?? [];
  if (!read.ok || variable === undefined || (isUtf8(read.value) && !read.value.includes(0))) return read;
  return refused(refusal('secret-not-text', `The secret ${secret.name} is not text that ${variable} could hold.`));
}

/**
 * Reads a secret, or uses the value that came from another machine of the region. A secret's command is still tried
 * first. If it fails here, the other machine's value keeps the service up (I9).
 */
async function readOrCarried(secret: SecretGrant, sources: SecretSources): Promise<Outcome<Buffer>> {
  const carried = secret.carriedFor === undefined ? null : ((await sources.carried?.(secret)) ?? null);
  if (carried === null) return readSource(secret, sources);
  const fresh = 'command' in secret ? await readSource(hurried(secret), sources) : null;
  return fresh?.ok === true ? fresh : ok(carried);
}

async function readSource(secret: SecretGrant, sources: SecretSources): Promise<Outcome<Buffer>> {
  if ('file' in secret) return readSecretFile(secret.file, `The file ${secret.file} of secret ${secret.name}`);
  if ('storedFor' in secret) {
    const { storedFor, storedAs = secret.name, within } = secret;
    const read = (await sources.secretStore?.read(storedFor, storedAs)) ?? notSet(storedFor, [storedAs]);
    if (!read.ok || within === undefined) return read;
    return ok(Buffer.from(within.before + encodeURIComponent(bareLine(read.value).toString()) + within.after));
  }
  const needed = await gatherSecrets(secret.secrets, sources);
  if (!needed.ok) return needed;
  const home = sources.home === undefined ? {} : { HOME: sources.home };
  const environment = { ...home, ...secret.environment, ...variablesOf(secret.secrets, needed.value) };
  return runSecretCommand(secret, environment, sources.timers);
}

/** Reads every secret, or returns the first refusal. */
export async function gatherSecrets(
  secrets: readonly SecretGrant[],
  sources: SecretSources,
): Promise<Outcome<readonly SecretValue[]>> {
  const values: SecretValue[] = [];
  for (let from = 0; from < secrets.length; from += AT_ONCE) {
    const batch = secrets.slice(from, from + AT_ONCE);
    const reads = batch.map(async (secret) => ({ name: secret.name, read: await readSecret(secret, sources) }));
    for (const { name, read } of await Promise.all(reads)) {
      if (!read.ok) return read;
      values.push({ name, bytes: read.value });
    }
  }
  return ok(values);
}

const URL_START = /^[a-z][\w+.:-]*:\/\//i;

/** The environment variables that the secrets are bound to. Inside a URL a value is percent-encoded. */
export const variablesOf = (secrets: readonly SecretGrant[], values: readonly SecretValue[]): Record<string, string> =>
  Object.fromEntries(
    secrets.flatMap(({ name, variables = [], around = {} }) =>
      variables.map((variable) => {
        const value = values.find((one) => one.name === name);
        if (value === undefined) throw new Error(`the value of secret ${name} is not kept`);
        const text = bareLine(value.bytes).toString();
        const { before = '', after = '' } = Object.hasOwn(around, variable) ? { ...around[variable] } : {};
        return [variable, before + (URL_START.test(before) ? encodeURIComponent(text) : text) + after];
      }),
    ),
  );
