import { hkdfSync, randomBytes } from 'node:crypto';
import { mkdir, readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Outcome, ok, refusal, refused, replaceFile } from '@idunn/kernel';

/** 32 random bytes in base64url. */
export type RegionKey = string;

/** Older keys are kept, so that data sealed with them stays readable until its home reseals it. */
const KEYS_KEPT = 8;

const fileIn = (state: string): string => join(state, 'keys', 'region');

export const createRegionKey = (): RegionKey => randomBytes(32).toString('base64url');

export const isRegionKey = (text: string): boolean => /^[\w-]{43}$/.test(text);

/** This machine's region keys, the current one first. Empty if none can be read. */
export async function readRegionKeys(state: string): Promise<readonly RegionKey[]> {
  const text = await readFile(fileIn(state), 'utf8').catch(() => '');
  return text.split(/\r?\n/).filter(isRegionKey);
}

/** `state`: the fleet's state directory. */
export async function readRegionKey(state: string): Promise<Outcome<RegionKey>> {
  const [key] = await readRegionKeys(state);
  return key === undefined ? unusable(`${fileIn(state)} holds no region key.`) : ok(key);
}

/** Durably makes the first of `newest` the current key. */
export async function writeRegionKey(state: string, ...newest: readonly RegionKey[]): Promise<Outcome<'written'>> {
  if (!newest.every(isRegionKey)) return unusable('That is not a region key.');
  const file = fileIn(state);
  const keys = [...new Set([...newest, ...(await readRegionKeys(state))])].slice(0, KEYS_KEPT);
  const written = await replaceFile(file, `${keys.join('\n')}\n`);
  return written.kind === 'durable' ? ok('written') : unusable(`${file} cannot be written: ${written.because}.`);
}

/** Where the bucket's key is kept, unless the operator names a file. */
export const credentialsFileIn = (state: string): string => join(state, 'keys', 'region-bucket');

export const writeCredentials = (state: string, text: string) => keep(credentialsFileIn(state), text);

async function keep(file: string, text: string): Promise<Outcome<'written'>> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  const written = await replaceFile(file, text);
  return written.kind === 'durable' ? ok('written') : refused(refusal('files-unusable', `${file}: ${written.because}`));
}

/** A marker that distinguishes keys left by an interrupted leave from keys whose `[region]` was deleted by mistake. */
const leftFileIn = (state: string): string => join(state, 'keys', 'region-left');

export const noteLeft = (state: string, machine: string) => keep(leftFileIn(state), machine);

/** The name under which this machine left the region. Available until its keys are deleted. */
export const readLeft = (state: string): Promise<string | null> =>
  readFile(leftFileIn(state), 'utf8').catch(() => null);

export const forgetLeft = (state: string): Promise<void> => rm(leftFileIn(state), { force: true });

/** Deletes the region's keys, and the bucket's credentials if Idunn stores them. */
export async function forgetRegionKeys(state: string): Promise<void> {
  for (const file of [credentialsFileIn(state), fileIn(state), leftFileIn(state)]) await rm(file, { force: true });
}

/** Derives a key for one purpose. It reveals neither the region key nor the key of another purpose. */
export const derivedKey = (key: RegionKey, purpose: string): Buffer =>
  Buffer.from(hkdfSync('sha256', Buffer.from(key, 'base64url'), '', `idunn.region/${purpose}`, 32));

/** The routers' signing key, as 32 bytes in base64. It cannot decrypt any secret. */
export const routerKey = (key: RegionKey): string => derivedKey(key, 'routers').toString('base64');

const unusable = (reason: string): Outcome<never> => refused(refusal('region-key-unusable', reason));
