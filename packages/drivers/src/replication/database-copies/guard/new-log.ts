import { pause, type Timers } from '@idunn/kernel';
import { isBusy } from '../../../state/sqlite-lease/store-connection.ts';
import type { Cutter } from './cutter.ts';
import { readIndex } from './log.ts';
import type { OpenDatabase } from './open-database.ts';

/** As SQLite's own automatic checkpoint, which the SDK turns off. */
const CHECKPOINT_FRAMES = 1_000;
/** Writers are held only for so much that is not yet checkpointed, and for so long. */
const HOLD = { mostBytes: 16 * 1_048_576, mostMs: 1_000 } as const;
const LOCK = { tries: 25, everyMs: 1 } as const;

/**
 * Checkpoints what was cut. A log beyond `limitBytes` ends only if writers pause, so they are held for one small cut
 * and checkpoint; the next write then begins a new log. Answers whether they were held. No piece depends on any of it.
 */
export async function tidyLog(cutter: Cutter, limitBytes: number, timers: Timers): Promise<boolean> {
  const { database, index } = cutter;
  if (database === null || index === null || index.copiedBack >= index.frames) return false;
  const isLong = index.frames * index.pageBytes >= limitBytes;
  if (isLong || index.frames - index.copiedBack >= CHECKPOINT_FRAMES) database.checkpoint();
  // A long read of the program's keeps the log, whatever the writers do.
  if (!isLong || (await readIndex(database.files)).copiedBack === index.copiedBack) return false;
  if (!(await holdWriters(database, timers))) return false;
  const letGo = (): void => {
    if (database.keeper.isOpen && database.keeper.isTransaction) database.keeper.exec('ROLLBACK');
  };
  const withdraw = timers.after(HOLD.mostMs, letGo);
  try {
    const held = await readIndex(database.files);
    if ((held.frames - held.copiedBack) * held.pageBytes > HOLD.mostBytes) return false;
    await cutter.cut(null);
    database.checkpoint();
    // The reader that begins now needs nothing of the log.
    await cutter.cut(null);
    return true;
  } finally {
    withdraw();
    letGo();
  }
}

/** Brings all of the log into the file, so that the file alone is the database, as its owner may take it to be. */
export async function settleLog(cutter: Cutter): Promise<void> {
  const { database, index } = cutter;
  if (database === null || index === null || index.copiedBack >= index.frames) return;
  database.checkpoint();
  await cutter.cut(null);
}

async function holdWriters({ keeper }: OpenDatabase, timers: Timers): Promise<boolean> {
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
