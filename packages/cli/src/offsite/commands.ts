import { join, resolve } from 'node:path';
import type { Answer, Offsite } from '@idunn/client';
import { maintain } from '@idunn/install/system';
import { type CommonOptions, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { reasonIn } from '../region/members.ts';
import { type CredentialOptions, copiedCredentials, credentialsOf, withDaemon } from './bucket-access.ts';
import { checkKeyPlace, makeKeyFile, readKeyFile } from './key-file.ts';
import { renderFetched, renderInit, renderOffsite, renderUploaded } from './render.ts';

export interface OffsiteInitOptions extends CommonOptions, CredentialOptions {
  readonly caFile?: string;
  readonly key?: string;
  readonly recipient?: readonly string[];
}

/** `idunn offsite init URL`. Running it again changes the bucket or its key, and keeps the recipients. */
export async function offsiteInit(
  environment: Environment,
  bucket: string,
  options: OffsiteInitOptions,
): Promise<number> {
  const opened = await withDaemon(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const { client, json, style } = context;

  const current = await client.offsite();
  const isNew = !current.ok && current.refusal.code === 'offsite-not-configured';
  // A server's daemon cannot read a file on the laptop.
  const getCredentials = context.server === undefined ? credentialsOf : copiedCredentials;
  const credentials = await getCredentials(environment, options, !isNew);
  if (!credentials.ok) return refuse(environment, json, credentials.refusal);

  const { caFile, key, recipient = [] } = options;
  const request = {
    bucket,
    ...credentials.value,
    ...(caFile === undefined ? {} : { caFile: resolve(environment.directory, caFile) }),
  };
  // Without --key, only a first setup that names no recipient gets a key file. `null` means that none is needed.
  const keyFile =
    key === undefined
      ? isNew && recipient.length === 0
        ? join(environment.home, 'idunn-offsite.key')
        : null
      : resolve(environment.directory, key);

  async function configure(): Promise<Answer<Offsite>> {
    if (keyFile === null)
      return client.initOffsite({ ...request, ...(recipient.length > 0 && { recipients: [...recipient] }) });
    const backedUpDirectories =
      context.server === undefined ? [context.located.directory, context.directories.state] : [];
    const placed = await checkKeyPlace(keyFile, backedUpDirectories);
    if (!placed.ok) return placed;
    // Test the bucket first, so that no key is created for a broken one. Then write the key file before the key is
    // used, so that nothing is encrypted to a key that is not on disk.
    const tested = await client.initOffsite(request);
    if (!tested.ok && tested.refusal.code !== 'offsite-key-needed') return tested;
    const createdKey = await makeKeyFile(keyFile, bucket.trim());
    return createdKey.ok
      ? client.initOffsite({ ...request, recipients: [...createdKey.value.recipients, ...recipient] })
      : createdKey;
  }

  if (!json) environment.err.write('Testing the bucket…\n');
  const changesKey = !isNew && (keyFile !== null || recipient.length > 0);
  return show(context, configure(), (value) => renderInit(value, { keyFile, isNew, changesKey }, style));
}

export async function offsiteList(environment: Environment, options: CommonOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(opened.value, opened.value.client.offsite(), (value) => renderOffsite(value, opened.value.style));
}

export async function offsiteBackup(
  environment: Environment,
  options: CommonOptions & { readonly reason?: string },
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, json, style } = opened.value;
  if (!json && environment.err.terminal) environment.err.write('Backing up and uploading…\n');
  return show(opened.value, client.backUpOffsite(reasonIn(options)), (value) => renderUploaded(value, style));
}

/** `idunn offsite fetch BACKUP --key FILE`: works with or without a daemon. */
export async function offsiteFetch(
  environment: Environment,
  name: string,
  options: CommonOptions & { readonly key: string; readonly to?: string },
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { located, json, style } = opened.value;
  const keyFile = await readKeyFile(resolve(environment.directory, options.key));
  if (!keyFile.ok) return refuse(environment, json, keyFile.refusal);
  const request = { name, keys: keyFile.value.keys, directory: resolve(environment.directory, options.to ?? '.') };
  return show(opened.value, maintain(located.directory, 'fetch', request), (value) => renderFetched(value, style));
}
