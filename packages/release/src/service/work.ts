// Helpers for the release service's work: queues by key, and refusals for disk errors and cancellations.

import { type Outcome, refusal, refused, Turns } from '@idunn/kernel';
import { queued } from '@idunn/kernel/helper';
import { isErrno } from '../adapters/files.ts';

/** Runs work for the same key in sequence. Work for different keys runs concurrently. */
export function createLanes(): <T>(key: string, work: () => Promise<T>) => Promise<T> {
  const turns = new Turns();
  return (key, work) => turns.take(key, queued(work));
}

/** Turns a disk error into a refusal of that step (F28). Any other exception is a bug in Idunn. */
export async function orDiskRefusal<T>(doing: string, work: () => Promise<Outcome<T>>): Promise<Outcome<T>> {
  try {
    return await work();
  } catch (error) {
    if (!isErrno(error)) throw error;
    return refused(refusal('release-write-failed', `${doing} failed: ${error.message}.`));
  }
}

export const aborted = (what: string): Outcome<never> => refused(refusal('work-aborted', `${what} was withdrawn.`));
