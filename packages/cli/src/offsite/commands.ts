import { resolve } from 'node:path';
import type { Answer, Offsite } from '@idunn/client';
import { maintain } from '@idunn/install/system';
import { subcodeOf } from '@idunn/kernel/messages';
import { awaitCopy, showsProgress, withProgressLine } from '../backups/copy-progress.ts';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { reasonIn } from '../region/members.ts';
import { readKeyFile } from './key-file.ts';
import { renderFetched, renderOffsite, renderUploaded } from './render.ts';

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
  const { json, style } = opened.value;
  if (!json && environment.err.terminal) environment.err.write('Backing up and uploading…\n');
  return show(opened.value, requestUpload(opened.value, reasonIn(options)), (value) => renderUploaded(value, style));
}

async function requestUpload(context: Context, request: { readonly reason?: string }): Promise<Answer<Offsite>> {
  const { client } = context;
  if (!showsProgress(context)) return client.backUpOffsite(request);
  const uploaded = await awaitCopy(context, client.followOffsiteBackup(request));
  // An older daemon uploads without progress.
  return !uploaded.ok && subcodeOf(uploaded.refusal) === 'unknown-route' ? client.backUpOffsite(request) : uploaded;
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
  const fetched = withProgressLine(opened.value, (report) => maintain(located.directory, 'fetch', request, report));
  return show(opened.value, fetched, (value) => renderFetched(value, style));
}
