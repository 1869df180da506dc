import { join, resolve } from 'node:path';
import { type Answer, answered, type Client, type Offsite, type OffsiteInitRequest } from '@idunn/client';
import { resticPasswordOf } from '@idunn/client/words';
import { decline, exists } from '@idunn/install/system';
import { questionsOf } from '@idunn/kernel';
import { type CommonOptions, type Context, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { askConsent } from '../follow/consent.ts';
import { type CredentialOptions, copiedCredentials, credentialsOf, withDaemon } from './bucket-access.ts';
import { checkKeyPlace, makeKeyFile } from './key-file.ts';
import { renderInit } from './render.ts';

export interface OffsiteInitOptions extends CommonOptions, CredentialOptions {
  readonly caFile?: string;
  readonly key?: string;
  readonly recipient?: readonly string[];
  readonly format?: 'restic' | 'age';
  readonly accept?: readonly string[];
}

/** `idunn offsite init URL`. Running it again changes the bucket or its key, and keeps the format and the key file. */
export async function offsiteInit(environment: Environment, url: string, options: OffsiteInitOptions): Promise<number> {
  const opened = await withDaemon(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const { client, json, style } = context;

  const current = await client.offsite();
  const isNew = !current.ok && current.refusal.code === 'offsite-not-configured';
  const present = current.ok ? current.value : null;
  const keyFile = await keyFileFor(environment, options, isNew, present);
  if (!keyFile.ok) return refuse(environment, json, keyFile.refusal);
  // A server's daemon cannot read a file on the laptop.
  const getCredentials = context.server === undefined ? credentialsOf : copiedCredentials;
  const credentials = await getCredentials(environment, { ...options, url }, !isNew);
  if (!credentials.ok) return refuse(environment, json, credentials.refusal);

  const { caFile, format, recipient = [], accept = [] } = options;
  const request = {
    bucket: url,
    ...credentials.value,
    ...(accept.length > 0 && { accept: [...accept] }),
    ...(caFile === undefined ? {} : { caFile: resolve(environment.directory, caFile) }),
  };
  if (!json) environment.err.write('Testing the bucket…\n');
  const configured =
    keyFile.value === null
      ? client.initOffsite({
          ...request,
          ...(format && { format }),
          ...(recipient.length > 0 && { recipients: [...recipient] }),
        })
      : initWithKey(context, request, keyFile.value, { ...options, isNew });
  const answer = await configured;
  if (!answer.ok && questionsOf(answer.refusal).length > 0) {
    const exit = refuse(environment, json, answer.refusal);
    const given = await askConsent(context, questionsOf(answer.refusal), {});
    return given === null ? exit : offsiteInit(environment, url, { ...options, accept: [...accept, ...given] });
  }
  const hasOtherKey = ({ recipients }: Offsite): boolean =>
    present === null ? keyFile.value !== null || recipient.length > 0 : present.recipients.join() !== recipients.join();
  return show(context, configured, (value) =>
    renderInit(value, { keyFile: keyFile.value, isNew, changesKey: !isNew && hasOtherKey(value) }, style),
  );
}

/** Without --key, only a first set-up that names no recipient and a switch to restic need a key file. */
async function keyFileFor(
  environment: Environment,
  { key, recipient = [], format }: OffsiteInitOptions,
  isNew: boolean,
  present: Offsite | null,
): Promise<Answer<string | null>> {
  if (format === 'restic' && recipient.length > 0) {
    const remedy = 'Leave out --recipient, or use --format age.';
    return decline('words-invalid', 'restic cannot encrypt to a public key.', { remedy });
  }
  if (key !== undefined) return answered(resolve(environment.directory, key));
  const usual = join(environment.home, 'idunn-offsite.key');
  if (isNew) return answered(recipient.length === 0 ? usual : null);
  if (format !== 'restic' || present?.format === 'restic') return answered(null);
  // A new key under the old name could replace the only copy of the key that opens the earlier backups.
  if (await exists(usual)) return answered(usual);
  const remedy = 'Name the key file of your backups with --key. That one file then opens old and new backups.';
  return decline('offsite-key-needed', 'restic’s password is made from the secret key.', { remedy });
}

async function initWithKey(
  context: Context,
  request: OffsiteInitRequest,
  keyFile: string,
  { format, recipient = [], isNew }: OffsiteInitOptions & { readonly isNew: boolean },
): Promise<Answer<Offsite>> {
  const { client, server, located } = context;
  // On a laptop the fleet has no directories, and reading them throws.
  const placed = await checkKeyPlace(keyFile, server ? [] : [located.directory, context.directories.state]);
  if (!placed.ok) return placed;
  // Test a first bucket before a key is created for it. Then write the key file before the key is used, so that nothing
  // is encrypted to a key that is not on disk.
  const tested = isNew ? await client.initOffsite(request) : null;
  if (tested?.ok === false && tested.refusal.code !== 'offsite-key-needed') return tested;
  const key = await makeKeyFile(keyFile, request.bucket.trim());
  if (!key.ok) return key;
  const withKey = { ...request, ...(format && { format }), recipients: [...key.value.recipients, ...recipient] };
  const isForAge = format === 'age' || recipient.length > 0;
  return isForAge ? client.initOffsite(withKey) : offerPassword(client, withKey, key.value.keys[0] ?? '');
}

/** An older daemon refuses the password as an unknown field. It then gets age, unless restic was asked for. */
async function offerPassword(client: Client, request: OffsiteInitRequest, key: string): Promise<Answer<Offsite>> {
  const answer = await client.initOffsite({ ...request, password: await resticPasswordOf(key) });
  const isUnknown = !answer.ok && answer.refusal.code === 'request-invalid' && request.format === undefined;
  return isUnknown ? client.initOffsite(request) : answer;
}
