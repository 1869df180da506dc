// Reads the packages that are stored on this machine. The code calls such a package "held".

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Digest, digestBytes, isDigest, type Outcome, ok } from '@idunn/kernel';
import { z } from 'zod';
import { absentAsNull } from '../adapters/files.ts';
import { jsonOf, ociDescriptor, type PackageLayout, packageAltered, readLayout } from './manifest.ts';

/** Written after the documents that it lists, so a package counts as stored once this file exists. */
export const HELD = 'held.json';

/** A referrer is stored as its single layer, whose `mediaType` here is the referrer's `artifactType`. */
export const heldRecord = z.object({
  schema: z.literal('idunn.held-package/v1'),
  repository: z.string(),
  referrers: z.array(ociDescriptor),
});

/** The documents of a package on this machine. Each matches its digest, but their content is not trusted yet. */
export interface PackageDocuments {
  readonly digest: Digest;
  /** The repository that the package was last pulled from, or packed for. */
  readonly repository: string;
  readonly manifest: Uint8Array;
  readonly layout: PackageLayout;
  /** Two DSSE envelopes, as JSON. */
  readonly statement: Uint8Array;
  readonly provenance: Uint8Array;
  readonly files: Uint8Array;
  readonly recipe: Uint8Array;
  readonly tenant?: string | undefined;
  readonly referrers: readonly { readonly artifactType: string; readonly bytes: Uint8Array }[];
}

/** Stored with the releases, because a release needs its package's documents as long as it may be started. */
export const packagesDirectory = (releases: string): string => join(releases, 'packages');

/** The path of a package's directory in `packagesDirectory`, or of a blob's file in a package's directory. */
export function placeOf(directory: string, digest: Digest): string {
  if (!isDigest(digest)) throw new TypeError('not a digest');
  return join(directory, digest.slice('sha256:'.length));
}

/**
 * Reads a stored package without contacting a registry. Returns `null` if it is not here. `releases` is the fleet's
 * release directory.
 */
export async function heldPackage(releases: string, digest: Digest): Promise<Outcome<PackageDocuments | null>> {
  const place = placeOf(packagesDirectory(releases), digest);
  const text = await readFile(join(place, HELD)).catch(absentAsNull);
  if (text === null) return ok(null);

  let allDigestsMatch = true;
  const readBlob = async (descriptor: { readonly digest: Digest }): Promise<Uint8Array> => {
    const bytes = (await readFile(placeOf(place, descriptor.digest)).catch(absentAsNull)) ?? new Uint8Array();
    allDigestsMatch &&= digestBytes(bytes) === descriptor.digest;
    return bytes;
  };
  const [record, manifest] = [heldRecord.safeParse(jsonOf(text)).data, await readBlob({ digest })];
  const layout = readLayout(manifest);
  const altered = packageAltered(`The documents of ${digest} in ${place} are not those that were pulled.`);
  if (record === undefined || !layout.ok) return altered;

  const { statement, provenance, files, recipe, tenant } = layout.value;
  const referrers = [];
  for (const referrer of record.referrers)
    referrers.push({ artifactType: referrer.mediaType, bytes: await readBlob(referrer) });
  const documents = {
    statement: await readBlob(statement),
    provenance: await readBlob(provenance),
    files: await readBlob(files),
    recipe: await readBlob(recipe),
  };
  const { repository } = record;
  return allDigestsMatch
    ? ok({ digest, repository, manifest, layout: layout.value, ...documents, tenant, referrers })
    : altered;
}
