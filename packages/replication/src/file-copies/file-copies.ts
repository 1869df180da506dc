import { type Clock, ok, type Timers } from '@idunn/kernel';
import { pinDirectory } from '@idunn/kernel/state-files';
import type { BlobBucket } from '@idunn/region';
import { evidenceOf, outcomeOf } from '../copies/attempt.ts';
import { finishInTime, flushInTime } from '../copies/in-time.ts';
import type { StoreCopier, StorePlace } from '../copies/store-copier.ts';
import { compare } from './compare.ts';
import { Digests } from './digests.ts';
import { FileFollower, mirrored } from './follower.ts';
import { Lists } from './lists.ts';
import { dropMirror, mirror, treeIn } from './mirror.ts';
import { FileSender } from './sender.ts';
import { readSent } from './sent.ts';
import { Uploader } from './uploader.ts';

export interface FileCopiesPorts {
  readonly bucket: BlobBucket;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** The workers and caches of one store. */
interface Work {
  readonly digests: Digests;
  /** Kept after a failed `finish`, so that its uploads count for the next attempt. */
  uploader: Uploader | null;
  sender: FileSender | null;
  follower: FileFollower | null;
  /** The upload round of a `finish`, which may still be ending after that call was refused. */
  finishing: Promise<unknown>;
  fetchedFiles: number;
}

/** Copies stores of files: blobs that never change, and numbered lists that name them. */
export function createFileCopies(ports: FileCopiesPorts): StoreCopier {
  const { bucket, timers } = ports;
  const works = new Map<string, Work>();
  const listeners: ((service: string) => void)[] = [];
  const closing = new AbortController();

  function workOn(store: StorePlace): Work {
    const work = works.get(store.work) ?? {
      digests: new Digests(store.work),
      uploader: null,
      sender: null,
      follower: null,
      finishing: Promise.resolve(),
      fetchedFiles: 0,
    };
    works.set(store.work, work);
    return work;
  }

  const portsOf = (store: StorePlace) => ({
    ...ports,
    digests: workOn(store).digests,
    tell: (): void => {
      for (const listener of listeners) listener(store.service);
    },
  });

  function uploaderOf(store: StorePlace, stamp: number): Uploader {
    const work = workOn(store);
    if (work.uploader?.stamp !== stamp) work.uploader = new Uploader(ports, store, stamp, work.digests);
    return work.uploader;
  }

  /** Ends the sender and the follower. A running round may continue until `signal` aborts. */
  async function end(work: Work, signal?: AbortSignal): Promise<void> {
    const { sender, follower, finishing } = work;
    [work.sender, work.follower] = [null, null];
    await Promise.all([sender?.end(signal), follower?.end(), finishing]);
  }

  async function storeAll(store: StorePlace, stamp: number, signal: AbortSignal): Promise<number> {
    await end(workOn(store), signal);
    const uploader = uploaderOf(store, stamp);
    await uploader.resume(store, null, signal);
    // A program that is still exiting may write once more, so repeat the round if a file changed while it was read.
    for (let tried = 1; ; tried++) {
      const { position, flaw, torn } = await uploader.round(store, { signal });
      if (flaw !== null) throw new Error(flaw);
      if (torn === null) return position;
      if (tried === 3) throw new Error(`something still writes ${torn}`);
    }
  }

  return {
    async send(store, stamp, source) {
      const work = workOn(store);
      if (work.sender !== null && work.uploader?.stamp === stamp) work.sender.update(store);
      else {
        await end(work);
        work.sender = new FileSender(portsOf(store), store, uploaderOf(store, stamp), source, work.fetchedFiles);
      }
      return ok('sending');
    },

    sending: (store) => works.get(store.work)?.sender?.sending() ?? null,

    hasten: (store) => works.get(store.work)?.sender?.hasten(),

    flush: (store, withinMs) => flushInTime(timers, store, workOn(store).sender, withinMs),

    finish(store, stamp, withinMs) {
      const { outcome, finishing } = finishInTime({ timers, closing: closing.signal }, store, withinMs, (signal) =>
        storeAll(store, stamp, signal),
      );
      workOn(store).finishing = finishing;
      return outcome;
    },

    async halt(store) {
      await end(workOn(store));
      works.delete(store.work);
      return outcomeOf(
        'files-not-fetched',
        store,
        dropMirror(store.work).then(() => 'halted' as const),
      );
    },

    newest: (store, stamp) =>
      evidenceOf(async () => {
        const lists = new Lists(bucket, store, stamp);
        const position = await lists.newest();
        return position === null ? null : { position, untilMs: (await lists.read(position)).untilMs };
      }),

    reaches: (store, at) =>
      evidenceOf(async () => {
        const sent = await readSent(store);
        using directory = pinDirectory(store.root, store.path);
        if (sent?.stamp !== at.stamp || sent.position < at.position) return false;
        return directory !== null || (await new Lists(bucket, store, at.stamp).read(at.position)).entries.length <= 1;
      }),

    async follow(store, stamp, pace) {
      const work = workOn(store);
      if (work.follower?.follows(store, stamp)) work.follower.setPace(pace);
      else {
        await end(work);
        [work.uploader, work.follower] = [null, new FileFollower(portsOf(store), store, stamp, pace)];
      }
      return ok('following');
    },

    following: (store) => works.get(store.work)?.follower?.following() ?? null,

    fetch(store, { stamp, position }) {
      const work = workOn(store);
      const fetching = async () => {
        const { follower, digests } = work;
        let held = follower?.follows(store, stamp) ? await follower.handOver(closing.signal) : null;
        await end(work);
        if (held?.position !== position) {
          const { entries } = await new Lists(bucket, store, stamp).read(position);
          await mirror({ bucket, digests, signal: closing.signal }, store, entries, held?.entries);
          held = mirrored(position, entries);
        }
        work.fetchedFiles = held.files;
        return { path: treeIn(store.work), bytes: held.bytes };
      };
      return outcomeOf('files-not-fetched', store, fetching());
    },

    differs: (store, { stamp, position }, path) =>
      evidenceOf(async () =>
        compare(bucket, store, path, (await new Lists(bucket, store, stamp).read(position)).entries),
      ),

    subscribe: (listener) => void listeners.push(listener),

    async close() {
      closing.abort();
      await Promise.all([...works.values()].map((work) => end(work).then(() => work.digests.save())));
    },
  };
}
