import { decryptFor, encryptFor } from '@idunn/drivers';
import { type Digest, digestJson } from '@idunn/kernel';
import { type RouteTls, rebased, type SecretGrant } from '@idunn/release';
import { derivedKey, type RegionKey, readRegionKeys } from '../key.ts';
import { filesOf, keepText, readText } from './files.ts';

/** What a service needs beside its package, and nobody outside the region may read. Only its home writes it. */
export interface Bundle {
  /** The stamp and the member that wrote it. */
  readonly stamp: number;
  readonly by: string;
  /** The packages that the home has verified. */
  readonly packages: readonly Digest[];
  /** `value` in base64. */
  readonly secrets: readonly { name: string; source: Digest; isStored: boolean; value: string }[];
  /** Certificates from files, each with its key. */
  readonly pairs: readonly { source: Digest; files: RouteTls['certificates'][number]; pem: string }[];
  readonly acme: readonly { name: string; pem: string }[];
}

/** The newest bundle of a service that this machine has seen. */
export interface Carried {
  readonly bundle: Bundle;
  /** As it lies in the bucket, and the store's tag of that. */
  readonly sealed: string;
  readonly version: string;
  /** When the last one of another machine came, by this machine's clock; `null`: none ever did. */
  readonly receivedMs: number | null;
  /** Its stored secrets are in this machine's store. */
  readonly isImported: boolean;
}

export const SECRETS_PREFIX = 'secrets/';

/** Stands for the fleet directory in the paths of a bundle. */
export const ANY_FLEET = '/{fleet}';

const placeOf = (service: string): string => `idunn.sealed-secrets/v1 ${service}`;

export const sealBundle = (key: RegionKey, service: string, bundle: Bundle): string =>
  encryptFor(derivedKey(key, 'secrets'), placeOf(service), JSON.stringify(bundle));

/** `null` when none of the keys sealed it. */
export function openBundle(keys: readonly RegionKey[], service: string, sealed: string): Bundle | null {
  for (const key of keys) {
    const text = decryptFor(derivedKey(key, 'secrets'), placeOf(service), sealed)?.toString() ?? null;
    if (text !== null) return JSON.parse(text);
  }
  return null;
}

export async function readCarried(state: string, service: string): Promise<Carried | null> {
  const text = await readText(filesOf(state, service).secrets);
  if (text === null) return null;
  const kept: Omit<Carried, 'bundle'> = JSON.parse(text);
  const bundle = openBundle(await readRegionKeys(state), service, kept.sealed);
  return bundle === null ? null : { ...kept, bundle };
}

/** It stays sealed on the disk. */
export async function keepCarried(state: string, service: string, carried: Omit<Carried, 'bundle'>): Promise<void> {
  const { sealed, version, receivedMs, isImported } = carried;
  await keepText(filesOf(state, service).secrets, JSON.stringify({ sealed, version, receivedMs, isImported }));
}

/** Names where a value comes from, alike on every machine. A value is never used for another source. */
export function sourceId(source: SecretGrant | RouteTls['certificates'][number], fleetRoot: string): Digest {
  return digestJson(rebased({ ...source, variables: [], timeoutMs: 0 }, fleetRoot, ANY_FLEET));
}
