import { resolve } from 'node:path';
import { maintain } from '@idunn/install/system';
import { type CommonOptions, openContext, refuse, show } from '../context.ts';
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
