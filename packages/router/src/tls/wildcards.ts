import { readdir } from 'node:fs/promises';
import { acmeDirectory, acmeFiles } from './acme.ts';
import { type Pair, readPair } from './pair.ts';

/** The wildcard that covers a host name. It stands for exactly one label (RFC 9525, 6.3). */
export const wildcardOver = (name: string): string => name.replace(/^[^.]*/, '*');

export const isWildcardName = (name: string): boolean => name.startsWith('*.');

/** Reads the usable wildcard certificates in the state directory, by name. The daemon reports the unusable ones. */
export async function readWildcards(state: string): Promise<ReadonlyMap<string, Pair>> {
  const names = await readdir(acmeDirectory(state)).catch((): string[] => []);
  const pairs = new Map<string, Pair>();
  for (const name of names.filter(isWildcardName)) {
    const { certificate } = acmeFiles(state, name);
    const pair = await readPair({ certificate, key: certificate });
    if (pair.ok) pairs.set(name, pair.value);
  }
  return pairs;
}
