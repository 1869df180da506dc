import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { constants, zstdCompress, zstdDecompress } from 'node:zlib';
import type { SealedArtifact, SealedRelease } from '@idunn/config';
import { listText } from '@idunn/config/model/artifact';
import { digestBytes } from '@idunn/kernel';
import { listName } from '../seal/long-lists.ts';
import { readReleaseRecord } from '../seal/record.ts';
import { absentAsNull } from './files.ts';
import { lastUsed } from './last-used.ts';

export const RECORD = 'release.json';
export const PROVENANCE = 'provenance.json';

/** The size limit of an unpacked file list. It is enough for a tree with the longest allowed paths. */
const LIST_LIMIT_BYTES = 256 * 1_048_576;
const PIECE_BYTES = 1_048_576;

export const listFile = (artifact: string): string => `${listName(artifact)}.zst`;

/** The names in a release's directory, besides those of its artifacts. */
export const documentsOf = ({ longLists = [] }: SealedRelease): readonly string[] => [
  RECORD,
  PROVENANCE,
  ...longLists.map(({ id }) => listFile(id)),
];

type Files = SealedArtifact['files'];

/** Caches the parsed file lists of a deployment's two releases, by the digests of the artifact and of the list. */
const parsedLists = lastUsed<Promise<Files | null>>(2);

export async function compressedList(artifact: SealedArtifact): Promise<Buffer> {
  const options = { chunkSize: PIECE_BYTES, params: { [constants.ZSTD_c_compressionLevel]: 1 } };
  const compressed = await promisify(zstdCompress)(listText(artifact), options);
  await parsedLists(artifact.digest + digestBytes(compressed), () => Promise.resolve(artifact.files));
  return compressed;
}

/** The completion record in a release's directory, as it is written. `null` if there is no valid one. */
export async function recordIn(root: string): Promise<SealedRelease | null> {
  const text = await readFile(join(root, RECORD), 'utf8').catch(absentAsNull);
  return text === null ? null : readReleaseRecord(text);
}

/** The record with every file of every artifact. `null` if a long list is missing or is not the sealed one (I2). */
export async function withAllFiles(root: string, record: SealedRelease): Promise<SealedRelease | null> {
  const artifacts: SealedArtifact[] = [];
  for (const artifact of record.artifacts) {
    const isLong = record.longLists?.some(({ id }) => id === artifact.id) === true;
    const files = isLong ? await longList(root, artifact) : artifact.files;
    if (files === null) return null;
    artifacts.push({ ...artifact, files });
  }
  return { ...record, artifacts };
}

async function longList(root: string, { id, digest }: SealedArtifact): Promise<Files | null> {
  const compressed = await readFile(join(root, listFile(id))).catch(absentAsNull);
  if (compressed === null) return null;
  return parsedLists(digest + digestBytes(compressed), async () => {
    const limits = { chunkSize: PIECE_BYTES, maxOutputLength: LIST_LIMIT_BYTES };
    const text = await promisify(zstdDecompress)(compressed, limits).catch(() => null);
    if (text === null || digestBytes(text) !== digest) return null;
    return (JSON.parse(text.toString()) as { readonly files: Files }).files;
  });
}
