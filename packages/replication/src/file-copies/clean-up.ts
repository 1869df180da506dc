import { posix } from 'node:path';
import { type Clock, Loop, messageOf, type Timers } from '@idunn/kernel';
import {
  type BlobBucket,
  blobsToDelete,
  type Claim,
  KEYS,
  type Listed,
  listsToDelete,
  type Retention,
  stampsToDelete,
} from '@idunn/region';
import { BLOCKS_FOLDER, BucketSeries, type BucketSeriesPorts } from '../block-copies/bucket-series.ts';
import { keptBlocks } from '../block-copies/retention.ts';
import { filesOf, found, readList, stored } from './lists.ts';

const FIRST_AFTER_MS = 600_000;
const EVERY_MS = 6 * 3_600_000;
/** No race test of the bucket takes this long, so an older test object was left by a crash. */
const RACE_TEST_MS = 3_600_000;

export interface CleanUpOptions {
  readonly bucket: BlobBucket;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly keepMs: number;
  /** Without them, a service that has lists of blocks is not cleaned up. */
  readonly regionKeys?: BucketSeriesPorts['regionKeys'];
  /** The claims that name this machine. They may be out of date. */
  readonly claims: () => readonly Claim[];
  /** Called with the reason when a cleanup ends early. The next cleanup starts from scratch. */
  readonly onFault: (because: string) => void;
}

/**
 * Every few hours, deletes what this machine's services no longer need in the bucket. Returns a function that stops it.
 */
export function startCleanUp(options: CleanUpOptions): () => Promise<void> {
  const { bucket, keepMs, claims, onFault, regionKeys } = options;
  const loop = new Loop(options, async (signal) => {
    const failed = (error: unknown): void => (signal.aborted ? undefined : onFault(messageOf(error)));
    try {
      // Beats are written every few seconds, so the newest one gives the bucket's current time.
      const nowMs = Math.max(0, ...(await listed(bucket, KEYS.beats)).map(({ modifiedMs }) => modifiedMs));
      for (const claim of claims()) await cleanUp(bucket, claim, { nowMs, keepMs }, signal, regionKeys).catch(failed);
      const left = (await listed(bucket, KEYS.raceTests)).filter(({ modifiedMs }) => nowMs - modifiedMs > RACE_TEST_MS);
      await remove(
        bucket,
        left.map(({ key }) => key),
        signal,
      );
    } catch (error) {
      failed(error);
    }
    return EVERY_MS;
  });
  loop.within(FIRST_AFTER_MS);
  return () => loop.end();
}

/** Deletes lists before the blobs that they name, so that every list left by a crash is complete. */
export async function cleanUp(
  bucket: BlobBucket,
  claim: Claim,
  retention: Retention,
  signal: AbortSignal,
  regionKeys: BucketSeriesPorts['regionKeys'] = async () => [],
): Promise<void> {
  signal.throwIfAborted();
  if (claim.pinned) return;
  const data = await listed(bucket, KEYS.stamps(claim.service));
  const stamps = stampsToDelete(claim, data, retention).map((stamp) => KEYS.data(claim.service, stamp));
  const lists = data.filter(({ key }) => key.slice(KEYS.stamps(claim.service).length).split('/')[1] === 'files');
  const series = [...Map.groupBy(lists, ({ key }) => posix.dirname(key)).values()];
  const old = new Set([
    ...data.map(({ key }) => key).filter((key) => stamps.some((stamp) => key.startsWith(stamp))),
    ...series.flatMap((one) => listsToDelete(one, retention)),
  ]);
  await remove(bucket, [...old], signal);

  const blobs = await listed(bucket, KEYS.blobs(claim.service));
  const kept = series.map((one) => one.filter(({ key }) => !old.has(key)));
  const naming = await readNaming(bucket, claim, kept, signal);
  const folders = new Set<string>();
  const left = data.filter(({ key }) => !old.has(key));
  for (const { id, stamp } of seriesOfBlocks(claim, left)) {
    const remote = new BucketSeries({ bucket, regionKeys }, { service: claim.service, id }, stamp);
    const { oldLists, packs, packFolders, newest } = await keptBlocks(remote, retention, signal);
    await remove(bucket, oldLists, signal);
    for (const pack of packs) naming.blobs.add(pack);
    for (const folder of packFolders) folders.add(folder);
    if (stamp === claim.stamp) naming.positions.set(id, newest);
  }
  const candidates = blobs.filter(({ key }) => !folders.has(posix.dirname(key)));
  await remove(bucket, blobsToDelete(claim, candidates, naming, retention.nowMs), signal);
}

/** Each store that has lists of blocks, with each of its stamps. */
function seriesOfBlocks({ service }: Claim, data: readonly Listed[]): readonly { id: string; stamp: number }[] {
  const folders = new Set(data.map(({ key }) => posix.dirname(key).slice(KEYS.stamps(service).length)));
  return [...folders].flatMap((folder) => {
    const [stamp, kind, id] = folder.split('/');
    return kind === BLOCKS_FOLDER && id !== undefined ? { id, stamp: Number(stamp) } : [];
  });
}

/** Throws unless every list could be read, because an unread list may name any blob. */
async function readNaming(
  bucket: BlobBucket,
  { service, stamp }: Claim,
  series: readonly (readonly Listed[])[],
  signal: AbortSignal,
): Promise<{ readonly blobs: Set<string>; readonly positions: Map<string, number> }> {
  const [blobs, positions] = [new Set<string>(), new Map<string, number>()];
  for (const lists of series) {
    for (const [index, { key }] of lists.toReversed().entries()) {
      const list = await readList(bucket, key, signal);
      // The home may delete old lists concurrently. That is safe, because the newest list names every blob that a later
      // list reuses.
      if (list === null && index === 0) throw new Error(`${key} went while the lists were read`);
      for (const { blob } of filesOf(list?.entries ?? [])) blobs.add(blob);
      if (index > 0 || !key.startsWith(KEYS.data(service, stamp))) continue;
      positions.set(posix.basename(posix.dirname(key)), Number(posix.basename(key)));
    }
  }
  return { blobs, positions };
}

const listed = async (bucket: BlobBucket, prefix: string): Promise<readonly Listed[]> =>
  found(await bucket.list(prefix)) ?? [];

/** Deletes in batches, so that a shutdown waits for at most one. */
async function remove(bucket: BlobBucket, keys: readonly string[], signal: AbortSignal): Promise<void> {
  const batch = 100;
  for (let from = 0; from < keys.length; from += batch) {
    signal.throwIfAborted();
    stored(await bucket.remove(keys.slice(from, from + batch)));
  }
}
