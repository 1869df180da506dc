import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ok } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { isThere } from '@idunn/kernel/state-files';
import { catalogIn, inboxIn, treeIn } from '@idunn/stores/changes';
import { evidenceOf, outcomeOf } from '../copies/attempt.ts';
import { finishInTime, flushInTime } from '../copies/in-time.ts';
import type { StoreCopier, StorePlace, StorePosition } from '../copies/store-copier.ts';
import { readSent } from '../file-copies/sent.ts';
import { BucketSeries, type BucketSeriesPorts } from './bucket-series.ts';
import { BlockFollower } from './follower.ts';
import { BlockReceiver } from './receiver.ts';
import { BlockSender, type BlockSenderPorts } from './sender.ts';
import { BlockUploader } from './uploader.ts';

export type BlockCopiesPorts = BucketSeriesPorts & Omit<BlockSenderPorts, 'tell'>;

/** The workers of one store. */
interface Work {
  /** Kept after a failed `finish`, so that its uploads count for the next attempt. */
  uploader: BlockUploader | null;
  sender: BlockSender | null;
  follower: BlockFollower | null;
  /** Outlives its follower, because it knows what the followed tree holds. */
  receiver: { readonly of: BlockReceiver; readonly owner: StorePlace['owner'] } | null;
  /** The round of a `finish`, which may still be ending after that call was refused. */
  finishing: Promise<unknown>;
}

/** Copies stores of files at one instant, and uploads only the blocks that have changed. */
export function createBlockCopies(ports: BlockCopiesPorts): StoreCopier {
  const { timers } = ports;
  const works = new Map<string, Work>();
  const listeners: ((service: string) => void)[] = [];
  const closing = new AbortController();

  function workOn(store: StorePlace): Work {
    const fresh = { uploader: null, sender: null, follower: null, receiver: null, finishing: Promise.resolve() };
    const work = works.get(store.work) ?? fresh;
    works.set(store.work, work);
    return work;
  }

  const portsOf = (store: StorePlace) => ({
    ...ports,
    tell: (): void => {
      for (const listener of listeners) listener(store.service);
    },
  });

  function uploaderOf(store: StorePlace, stamp: number, source: StorePosition | null): BlockUploader {
    const work = workOn(store);
    work.receiver = null;
    if (work.uploader?.remote.stamp !== stamp)
      work.uploader = new BlockUploader(ports, new BucketSeries(ports, store, stamp), source);
    return work.uploader;
  }

  function receiverOf(store: StorePlace): BlockReceiver {
    const [work, { owner }] = [workOn(store), store];
    work.uploader = null;
    if (work.receiver === null || !isDeepStrictEqual(work.receiver.owner, owner))
      work.receiver = { of: new BlockReceiver(timers, { work: store.work, owner }), owner };
    return work.receiver.of;
  }

  /** Ends the sender and the follower. A running step may go on until `signal` aborts. */
  async function end(work: Work, signal?: AbortSignal): Promise<void> {
    const { sender, follower, finishing } = work;
    [work.sender, work.follower] = [null, null];
    await Promise.all([sender?.end(signal), follower?.end(signal), finishing]);
  }

  async function storeAll(store: StorePlace, stamp: number, signal: AbortSignal): Promise<number> {
    await end(workOn(store), signal);
    const uploader = uploaderOf(store, stamp, null);
    await uploader.round(store, true, signal);
    if (uploader.position === null) throw new Error('no list is stored');
    return uploader.position;
  }

  /** A sender's catalog stays, so that the same data needs no full copy if it is sent again. */
  async function dropFollowed({ work }: StorePlace): Promise<'halted'> {
    if (isThere(treeIn(work)))
      for (const path of [catalogIn(work), treeIn(work), inboxIn(work)]) await removeTree(path);
    return 'halted';
  }

  async function compare(store: StorePlace, at: StorePosition, path: string): Promise<string | null> {
    const work = join(store.work, 'comparison');
    try {
      await removeTree(work);
      const receiver = new BlockReceiver(timers, { work, owner: store.owner, comparesWith: path });
      return (await receiver.reach(new BucketSeries(ports, store, at.stamp), at.position, closing.signal, true))
        .difference;
    } finally {
      await removeTree(work);
    }
  }

  return {
    async send(store, stamp, source) {
      const work = workOn(store);
      if (work.sender?.uploader.remote.stamp === stamp) work.sender.store = store;
      else {
        await end(work);
        work.sender = new BlockSender(portsOf(store), store, uploaderOf(store, stamp, source));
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
      return outcomeOf('files-not-fetched', store, dropFollowed(store));
    },

    newest: (store, stamp) =>
      evidenceOf(async () => {
        const remote = new BucketSeries(ports, store, stamp);
        const position = await remote.newest();
        return position === null ? null : { position, untilMs: (await remote.header(position)).untilMs };
      }),

    // A round copies what a power cut at that instant might have left. So the disk after a later power cut has all
    // that its programs had made durable by then.
    reaches: (store, at) =>
      evidenceOf(async () => {
        const sent = await readSent(store);
        return sent?.stamp === at.stamp && sent.position >= at.position && isThere(join(store.root, store.path));
      }),

    async follow(store, stamp, pace) {
      const work = workOn(store);
      if (work.follower?.remote.stamp === stamp && isDeepStrictEqual(work.receiver?.owner, store.owner))
        work.follower.setPace(pace);
      else {
        await end(work);
        work.follower = new BlockFollower(
          portsOf(store),
          new BucketSeries(ports, store, stamp),
          receiverOf(store),
          pace,
        );
      }
      return ok('following');
    },

    following: (store) => works.get(store.work)?.follower?.following() ?? null,

    fetch(store, { stamp, position }) {
      const work = workOn(store);
      const fetching = async () => {
        // A follower of this stamp is fetching what is needed anyway.
        await end(work, work.follower?.remote.stamp === stamp ? closing.signal : undefined);
        const { bytes } = await receiverOf(store).reach(
          new BucketSeries(ports, store, stamp),
          position,
          closing.signal,
        );
        // The caller renames the tree.
        work.receiver = null;
        return { path: treeIn(store.work), bytes };
      };
      return outcomeOf('files-not-fetched', store, fetching());
    },

    differs: (store, at, path) => evidenceOf(() => compare(store, at, path)),

    subscribe: (listener) => void listeners.push(listener),

    async close() {
      closing.abort();
      await Promise.all([...works.values()].map((work) => end(work)));
    },
  };
}
