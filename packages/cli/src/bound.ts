import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

const BINDING = '.toml';

/** Lists a fleet's targets from the names of their binding files, without a daemon. `null` if they cannot be listed. */
export async function boundTargets(fleet: string): Promise<readonly string[] | null> {
  const files = await readdir(join(fleet, 'bindings')).catch(() => null);
  if (files === null) return null;
  const bindings = files.filter((file) => file.endsWith(BINDING));
  return bindings.map((file) => file.slice(0, -BINDING.length)).toSorted((a, b) => a.localeCompare(b));
}

/** The cluster that a target's binding names, or without a target the fleet's first. It needs no daemon. */
export async function boundCluster(fleet: string, target: string | undefined): Promise<string | undefined> {
  const read = (file: string): Promise<string> => readFile(join(fleet, file), 'utf8').catch(() => '');
  const clusters = [...(await read('fleet.toml')).matchAll(/^\s*\[cluster\.["']?([\w-]+)/gm)].map(([, name]) => name);
  if (clusters.length === 0 || target === undefined) return clusters[0];
  const node = /^\s*node\s*=\s*["']([\w-]+)/m.exec(await read(`bindings/${target}${BINDING}`))?.[1];
  return clusters.find((name) => name === node);
}
