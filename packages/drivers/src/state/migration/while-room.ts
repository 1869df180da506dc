import { statfs } from 'node:fs/promises';
import { freemem } from 'node:os';
import { messageOf, type Outcome, refusal, refused, type Timers } from '@idunn/kernel';

const MIB = 1_048_576;
/** What is left for the services. On Linux, `freemem` counts the caches that the kernel can drop. */
export const SPARE_BYTES = { memory: 96 * MIB, disk: 256 * MIB } as const;
const LOOK_AGAIN_MS = 200;

export interface FreeRoom {
  readonly memory: number;
  readonly disk: number;
}

export async function freeRoomAt(directory: string): Promise<FreeRoom> {
  const { bavail, bsize } = await statfs(directory);
  return { memory: freemem(), disk: bavail * bsize };
}

/**
 * Runs work that must yield to what serves, and aborts it when memory or disk runs short. Nobody knows beforehand how
 * much memory a program's start takes.
 */
export async function whileRoom<T>(
  { timers, measure }: { readonly timers: Timers; readonly measure: () => Promise<FreeRoom> },
  outer: AbortSignal,
  work: (signal: AbortSignal) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const [short, ended] = [new AbortController(), new AbortController()];
  let cancel = (): void => {};
  async function look(): Promise<void> {
    const free = await measure().catch(() => SPARE_BYTES);
    const lacking = (['memory', 'disk'] as const).find((kind) => free[kind] < SPARE_BYTES[kind]);
    if (lacking !== undefined) short.abort(`Only ${Math.floor(free[lacking] / MIB)} MiB of ${lacking} were free`);
    else if (!ended.signal.aborted) cancel = timers.after(LOOK_AGAIN_MS, () => void look());
  }
  await look();
  const signal = AbortSignal.any([outer, short.signal]);
  const failed = (error: unknown) => refused(refusal('rehearsal-failed', `${messageOf(error)}.`));
  const outcome = signal.aborted ? null : await work(signal).catch(failed);
  ended.abort();
  cancel();
  if (outcome !== null && !signal.aborted) return outcome;
  if (!short.signal.aborted) return failed('It was interrupted');
  const remedy = 'Make room, or try the backup on a larger server.';
  return refused(refusal('backup-no-space', `${short.signal.reason}, and the services come first.`, { remedy }));
}
