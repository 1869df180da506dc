// Decides which records of Docker's build cache take space of their own, and which of those go first.
import { z } from 'zod';

const parents = z.array(z.string()).nullish();

export const cacheRecordSchema = z
  .object({
    ID: z.string(),
    Size: z.number(),
    Type: z.string().optional(),
    Shared: z.boolean().optional(),
    InUse: z.boolean().optional(),
    CreatedAt: z.string(),
    LastUsedAt: z.string().nullish(),
    Parents: parents,
    // Docker's API has this name with a space before it.
    ' Parents': parents,
  })
  .transform((record) => ({
    id: record.ID,
    bytes: record.Size,
    parents: record.Parents ?? record[' Parents'] ?? [],
    usedMs: Date.parse(record.LastUsedAt ?? record.CreatedAt),
    isShared: record.Shared === true,
    /** A build is using it, or BuildKit needs it for every build. */
    isNeeded: record.InUse === true || record.Type === 'internal' || record.Type === 'frontend',
  }));

export type CacheRecord = z.infer<typeof cacheRecordSchema>;

export interface BuildCache {
  /** The space of the records that no image has. */
  readonly bytes: number;
  /** Those of them that can be deleted: the least recently used first, and each before its parents. */
  readonly deletable: readonly CacheRecord[];
}

const SECTOR_BYTES = 512;

export const sizeOfRecords = (records: readonly CacheRecord[]): number =>
  records.reduce((sum, { bytes }) => sum + bytes, 0);

/**
 * With containerd's image store, BuildKit finds an image's layers by their compressed blobs. The layer of an earlier
 * stage has no blob, so it passes for its base image if Docker has that image. Its size tells it apart, because it is
 * whole sectors without a blob. A wrong guess only makes a build slower.
 */
const isInImage = ({ isShared, parents: bases, bytes }: CacheRecord, usesContainerd: boolean): boolean =>
  isShared && !(usesContainerd && bases.length > 0 && bytes % SECTOR_BYTES === 0);

export function judgeCache(records: readonly CacheRecord[], usesContainerd: boolean): BuildCache {
  const byId = new Map(records.map((record) => [record.id, record]));
  /** The records and their ancestors. Each one comes after its parents. */
  const withAncestors = (some: readonly CacheRecord[], found = new Set<CacheRecord>()): Set<CacheRecord> => {
    for (const record of some) {
      if (found.has(record)) continue;
      const bases = record.parents.flatMap((id) => byId.get(id) ?? []);
      withAncestors(bases, found).add(record);
    }
    return found;
  };
  const inImages = withAncestors(records.filter((record) => isInImage(record, usesContainerd)));
  const needed = withAncestors(records.filter(({ isNeeded }) => isNeeded));
  // A record is as recent as the newest one that is built on it.
  const newestFirst = [...withAncestors(records.toSorted((one, other) => other.usedMs - one.usedMs))];
  const own = newestFirst.filter((record) => !inImages.has(record));
  return { bytes: sizeOfRecords(own), deletable: own.filter((record) => !needed.has(record)).toReversed() };
}

/** The records to delete so that at most `keepBytes` remain, as far as that is possible. */
export function excessOf({ bytes, deletable }: BuildCache, keepBytes: number): CacheRecord[] {
  const excess: CacheRecord[] = [];
  let leftBytes = bytes;
  for (const record of deletable) {
    if (leftBytes <= keepBytes) break;
    excess.push(record);
    leftBytes -= record.bytes;
  }
  return excess;
}
