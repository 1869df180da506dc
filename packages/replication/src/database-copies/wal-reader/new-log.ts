// Keeps a database's write-ahead log short: it checkpoints frames that are already in pieces, and lets SQLite restart a
// log that has grown too long.

import { pause, type Timers } from '@idunn/kernel';
import { isBusy } from '@idunn/kernel/state-files';
import type { Cutter } from './cutter.ts';
import { readIndex } from './log.ts';
import type { OpenDatabase } from './open-database.ts';

/** The same threshold as SQLite's automatic checkpoint, which the SDK turns off. */
const CHECKPOINT_FRAMES = 1_000;
/** Writers are blocked only if at most `mostBytes` remain to be checkpointed, and for at most `mostMs`. */
const HOLD = { mostBytes: 16 * 1_048_576, mostMs: 1_000 } as const;
const LOCK = { tries: 25, everyMs: 1 } as const;

/**
 * Checkpoints the frames that were cut. A log larger than `limitBytes` can restart only if writers pause, so they are
 * blocked for one small cut and checkpoint. The next write then starts a new log. Returns whether writers were blocked.
 * No piece depends on this.
 */
export async function tidyLog(cutter: Cutter, limitBytes: number, timers: Timers): Promise<boolean> {
  const { database, index } = cutter;
  if (database === null || index === null || index.copiedBack >= index.frames) return false;
  const isLong = index.frames * index.pageBytes >= limitBytes;
  if (isLong || index.frames - index.copiedBack >= CHECKPOINT_FRAMES) database.checkpoint();
  // A long read by the program pins the log, so blocking the writers would not help.
  if (!isLong || (await readIndex(database.files)).copiedBack === index.copiedBack) return false;

  if (!(await blockWriters(database, timers))) return false;
  const unblockWriters = (): void => {
    if (database.keeper.isOpen && database.keeper.isTransaction) database.keeper.exec('ROLLBACK');
  };
  const cancelTimer = timers.after(HOLD.mostMs, unblockWriters);
  try {
    const lockedIndex = await readIndex(database.files);
    if ((lockedIndex.frames - lockedIndex.copiedBack) * lockedIndex.pageBytes > HOLD.mostBytes) return false;
    await cutter.cut(null);
    database.checkpoint();
    // Cut again to replace our read transaction with one that began after the checkpoint, and so does not pin the log.
    await cutter.cut(null);
    return true;
  } finally {
    cancelTimer();
    unblockWriters();
  }
}

/** Checkpoints the whole log, so that the database file is complete by itself, as its owner may assume. */
export async function settleLog(cutter: Cutter): Promise<void> {
  const { database, index } = cutter;
  if (database === null || index === null || index.copiedBack >= index.frames) return;
  database.checkpoint();
  await cutter.cut(null);
}

async function blockWriters({ keeper }: OpenDatabase, timers: Timers): Promise<boolean> {
  for (let tries = 0; tries < LOCK.tries; tries++) {
    try {
      keeper.exec('BEGIN IMMEDIATE');
      return true;
    } catch (error) {
      if (!isBusy(error)) throw error;
    }
    await pause(timers, LOCK.everyMs);
  }
  return false;
}
