// Reads the input that all forms of `idunn offsite restore` share: options, secret key and bucket credentials.
import { resolve } from 'node:path';
import { type Answer, answered, type NamedBucket } from '@idunn/client';
import { resticPasswordOf } from '@idunn/client/words';
import { type CommonOptions, type Context, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { agrees } from '../render/confirm.ts';
import { printable } from '../render/print.ts';
import { type CredentialOptions, copiedCredentials } from './bucket-access.ts';
import { type AgeKeys, readKeyFile } from './key-file.ts';

export interface OffsiteRestoreOptions extends CommonOptions, CredentialOptions {
  readonly key: string;
  readonly service?: string;
  /** An ssh address, or a machine of the fleet. */
  readonly on?: string;
  readonly caFile?: string;
  readonly source?: string;
  readonly skip?: readonly string[];
  readonly confirm?: string;
  readonly socketDirectory?: string;
  readonly yes?: true;
  readonly accept?: readonly string[];
  /** `false` with `--no-setup`. */
  readonly setup: boolean;
}

export interface RestoreAccess extends AgeKeys {
  readonly bucket: NamedBucket;
}

/**
 * Reads the secret age key and the bucket's key. A laptop reads both, and sends them over ssh with the command. The
 * server never stores the age key.
 */
export async function readAccess(
  environment: Environment,
  url: string,
  options: OffsiteRestoreOptions,
): Promise<Answer<RestoreAccess>> {
  const sentByLaptop = environment.caller?.secrets;
  if (sentByLaptop !== undefined) return answered(JSON.parse(sentByLaptop) as RestoreAccess);
  const keys = await readKeyFile(resolve(environment.directory, options.key));
  if (!keys.ok) return keys;
  const bucket = await namedBucket(environment, url, options);
  return bucket.ok ? answered({ ...keys.value, bucket: bucket.value }) : bucket;
}

/** Returns `null` if the operator confirms that the old machine is off. Otherwise refuses with an exit code. */
export async function confirmOff(
  environment: Environment,
  { yes, json = false }: OffsiteRestoreOptions,
  question: string,
): Promise<number | null> {
  if (yes || (!json && (await agrees(environment, question)))) return null;
  refuse(environment, json, {
    code: 'words-invalid',
    reason: 'nobody confirmed that the old machine has stopped, so nothing changed',
    remedy: 'Switch it off: each machine would write to its own copy of the data. Then answer y, or add --yes.',
  });
  return EXIT.usage;
}

/**
 * The credentials file is read here and its content copied, because on a new machine its location is often temporary.
 */
async function namedBucket(
  environment: Environment,
  url: string,
  options: OffsiteRestoreOptions,
): Promise<Answer<NamedBucket>> {
  const given = await copiedCredentials(environment, { ...options, url }, false);
  if (!given.ok) return given;
  const { credentials = { text: '' } } = given.value;
  const location = {
    url: url.trim(),
    ...(options.caFile === undefined ? {} : { caFile: resolve(environment.directory, options.caFile) }),
  };
  return answered({ ...location, credentials });
}

/**
 * Sets up off-site backups with the credentials of this restore. The old machine's bucket key may be revoked, or stored
 * in a file that was lost with the machine. `usesRestic` gives the format to a fleet that has no set-up yet.
 */
export async function resumeUploads(
  { client, environment }: Context,
  { bucket, recipients, keys }: RestoreAccess,
  usesRestic = false,
): Promise<void> {
  const request = { bucket: bucket.url, credentials: bucket.credentials, caFile: bucket.caFile ?? null };
  const firstAttempt = await client.initOffsite(request);
  const needsKey = !firstAttempt.ok && firstAttempt.refusal.code === 'offsite-key-needed';
  const key = { recipients: [...recipients], ...(usesRestic && { password: await resticPasswordOf(keys[0] ?? '') }) };
  const resumed = needsKey ? await client.initOffsite({ ...request, ...key }) : firstAttempt;
  if (resumed.ok) return;
  const why = printable(resumed.refusal.reason);
  environment.err.write(`New backups may not reach the bucket. ${why} Run idunn offsite init afterwards.\n`);
}
