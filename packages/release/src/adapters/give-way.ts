// Keeps synchronous work on large file trees from blocking the event loop.

import { setImmediate } from 'node:timers/promises';

/**
 * A file up to this size is read, written or deleted by synchronous calls. A trip through the thread pool costs several
 * times such a call, and a tree of them fills the pool's queue in front of every other target's work.
 */
export const SMALL_FILE_BYTES = 65_536;

/** Entries that are handled in one turn of the event loop, over all trees: well under a millisecond of work. */
const ENTRIES_PER_TURN = 8;
let entries = 0;
let nextTurn: Promise<void> | null = null;

/** Await this before each entry of a tree that is handled synchronously: every few entries it lets other work run. */
export async function giveWay(): Promise<void> {
  entries += 1;
  if (entries <= ENTRIES_PER_TURN) return;
  nextTurn ??= beginTurn();
  await nextTurn;
}

/** An entry whose contents are not read or written costs only a few system calls. This many count as one entry. */
const LIGHT_ENTRIES = 8;

/** Runs `work`, which must touch only metadata, on each item, and lets other work run in between. */
export async function eachInTurn<T>(items: Iterable<T>, work: (item: T) => unknown): Promise<void> {
  let count = 0;
  for (const item of items) {
    if (++count % LIGHT_ENTRIES === 0) await giveWay();
    work(item);
  }
}

async function beginTurn(): Promise<void> {
  await setImmediate();
  entries = 0;
  nextTurn = null;
}
