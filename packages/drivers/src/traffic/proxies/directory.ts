import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { makeDirectory } from '@idunn/system/files';
import type { ProxyName } from './port.ts';

const directoryOf = (state: string, name: ProxyName): string => join(state, 'proxies', name);

/** The proxies that have ever carried a route of the fleet with this state directory. */
export const usedProxies = (state: string): readonly ProxyName[] =>
  (['haproxy', 'nginx'] as const).filter((name) => existsSync(directoryOf(state, name)));

export async function makeProxyDirectory(state: string, name: ProxyName): Promise<string> {
  await makeDirectory(directoryOf(state, name));
  return directoryOf(state, name);
}
