// Defines, encrypts and stores the bundle in which a service's secrets and certificates reach the other members.

import type { RouteTls, SecretGrant, WrittenJobs } from '@idunn/config';
import { type Digest, decryptFor, digestJson, encryptFor } from '@idunn/kernel';
import type { SentSecrets } from '@idunn/region';
import { rebased } from '@idunn/release';
import { filesOf, keepText, readText } from './files.ts';
import { derivedKey, type RegionKey, readRegionKeys } from './region-key.ts';

export interface LiveVersion {
  /** `null` for a release from before the service entered the region. */
  readonly package: Digest | null;
  /** The value for `up --ref` that builds this version again. */
  readonly ref: string;
}

/** The commit that a service's data belongs to, and the commits that have migrated it, newest first. */
export interface CarriedDataVersion {
  readonly revision: string | null;
  readonly migratedBy: readonly string[];
  readonly lacks?: readonly string[];
  readonly breaks?: string;
}

/** The version that the data has if the claim names this package. */
export interface PackageDataVersion {
  readonly package: Digest;
  readonly version: CarriedDataVersion;
  /**
   * Set while the claim is pinned. `version` is then that of the pinned copy, and this one is for the copies after it.
   * `stamp` is the claim's, and `untilMs` the pinned copy's.
   */
  readonly afterPin?: { readonly stamp: number; readonly untilMs: number; readonly version: CarriedDataVersion };
}

/**
 * The secrets and certificates that a service needs in addition to its package. Only the region may read them, and only
 * the service's home writes them.
 */
export interface Bundle extends SentSecrets {
  /** The stamp and the member that wrote the bundle. */
  readonly stamp: number;
  readonly by: string;
  /** The packages that the home has verified. */
  readonly packages: readonly Digest[];
  /** The live version and the previous one. A home that runs an older Idunn omits this field. */
  readonly versions?: readonly LiveVersion[];
  /** They keep the next home from running an older commit's migrations after a rollback. */
  readonly dataVersions?: readonly PackageDataVersion[];
  /** Format 4. The jobs of the home's binding, which change without a deployment and so without a package. */
  readonly jobs?: WrittenJobs;
  /** Whether `idunn rollout enable` holds, which needs no deployment either. Absent if it never did. */
  readonly hasCanaries?: boolean;
  /** `value` in base64. */
  readonly secrets: readonly { name: string; source: Digest; isStored: boolean; value: string }[];
  /** Certificates from files, each with its key. */
  readonly pairs: readonly { source: Digest; files: RouteTls['certificates'][number]; pem: string }[];
  readonly acme: readonly { name: string; pem: string }[];
}

/** The newest bundle of a service that this machine has seen. */
export interface Carried {
  readonly bundle: Bundle;
  /** The encrypted bundle as stored in the bucket, and its version tag there. */
  readonly sealed: string;
  readonly version: string;
  /** When the last bundle from another machine arrived, by this machine's clock. `null` if none has. */
  readonly receivedMs: number | null;
  /** True once the bundle's stored secrets are in this machine's secret store. */
  readonly isImported: boolean;
}

export const SECRETS_PREFIX = 'secrets/';

/** Placeholder for the fleet directory in the paths of a bundle. */
export const ANY_FLEET = '/{fleet}';

const placeOf = (service: string): string => `idunn.sealed-secrets/v1 ${service}`;

export const sealBundle = (key: RegionKey, service: string, bundle: Bundle): string =>
  encryptFor(derivedKey(key, 'secrets'), placeOf(service), JSON.stringify(bundle));

/** Returns `null` if none of the keys can decrypt the bundle. */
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

/** Stores the bundle on disk, still encrypted. */
export async function keepCarried(state: string, service: string, carried: Omit<Carried, 'bundle'>): Promise<void> {
  const { sealed, version, receivedMs, isImported } = carried;
  await keepText(filesOf(state, service).secrets, JSON.stringify({ sealed, version, receivedMs, isImported }));
}

/** Identifies a value's source in the same way on every machine. A value is never used for a different source. */
export function sourceId(source: SecretGrant | RouteTls['certificates'][number], fleetRoot: string): Digest {
  return digestJson(rebased({ ...source, variables: [], timeoutMs: 0 }, fleetRoot, ANY_FLEET));
}
