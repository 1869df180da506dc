import { randomUUID } from 'node:crypto';
import { pause, refusal, systemTimers } from '@idunn/kernel';
import { type Condition, KEYS } from '@idunn/region';
import type { S3Connection } from './connection.ts';
import { Refused, statusOf } from './faults.ts';
import { isConditionRefused, type Requests } from './records.ts';

export interface RaceSize {
  readonly writers: number;
  /** Each round races for a create, and then for a replace. */
  readonly rounds: number;
}
export const RACE_AT_INIT: RaceSize = { writers: 16, rounds: 20 };
export const RACE_AT_START: RaceSize = { writers: 4, rounds: 1 };

const TRIES = 4;
/** The pause before a race is repeated. Cloudflare R2 accepts only one write a second for each key. */
const AGAIN_MS = 1_100;

/** Throws unless the store enforces conditional writes. Adds every key that may exist afterwards to `written`. */
export async function raceTest(
  requests: Requests,
  connection: S3Connection,
  size: RaceSize,
  written: string[],
): Promise<void> {
  const unfit = (because: string): Refused =>
    new Refused(refusal('bucket-unfit', `The store at ${connection.location.endpoint} ${because}.`));

  /** Returns the new version, or `null` if every writer was refused. */
  async function race(key: string, condition: Condition, writers: number): Promise<string | null> {
    const contents = Array.from({ length: writers }, () => randomUUID());
    const unsure = new Set<string>();
    for (let tried = 1; ; tried++) {
      const answers = await Promise.allSettled(contents.map((text) => requests.put(key, Buffer.from(text), condition)));
      const winners = contents.filter((_, index) => answers[index]?.status === 'fulfilled');
      if (winners.length > 1) throw unfit(`let ${winners.length} of ${writers} writers win one conditional write`);
      let failure: unknown;
      for (const [index, answer] of answers.entries()) {
        if (answer.status === 'fulfilled' || isConditionRefused(answer.reason)) continue;
        if (isFinal(answer.reason)) throw answer.reason;
        failure = answer.reason;
        unsure.add(contents[index] ?? '');
      }
      if (winners.length === 0 && unsure.size === 0) return null;
      const found = await patiently(() => requests.get(key)).catch((error) => {
        if (!isConditionRefused(error)) throw error;
        return null;
      });
      const text = Buffer.from(found?.bytes ?? []).toString();
      if (found !== null && (winners.length === 0 ? unsure.has(text) : text === winners[0])) return found.version;
      if (winners.length > 0) throw unfit('accepted a conditional write, and then showed other content');
      if (failure === undefined) return null;
      if (tried === TRIES) throw failure;
      await pause(systemTimers, AGAIN_MS);
    }
  }

  // Send one request first, so that a wrong key or a missing bucket fails once instead of for every writer.
  await patiently(() => requests.list(KEYS.raceTests, '/'), 0);
  for (let round = 0; round < size.rounds; round++) {
    const key = `${KEYS.raceTests}${randomUUID()}`;
    written.push(key);
    const version = await race(key, { absent: true }, size.writers);
    if (version === null) throw unfit('refused to create an object that did not exist');
    let replaced = await race(key, { version }, size.writers);
    if (replaced === null && !connection.quotesTags) {
      connection.quotesTags = true;
      replaced = await race(key, { version }, size.writers);
      connection.quotesTags = replaced !== null;
    }
    if (replaced === null) throw unfit('refused to replace an object although its version was named (If-Match)');
    if (round > 0) continue;
    if ((await race(key, { absent: true }, 1)) !== null) throw unfit('created an object that existed (If-None-Match)');
    if ((await race(key, { version }, 1)) !== null) throw unfit('replaced an object that had changed (If-Match)');
  }
}

/** True for an error that a retry would not change. Stores also answer the losers of a race with 409, 429 or 500. */
function isFinal(error: unknown): boolean {
  const status = statusOf(error) ?? 500;
  return error instanceof Refused || status === 501 || (status < 500 && ![408, 409, 429].includes(status));
}

async function patiently<T>(request: () => Promise<T>, pauseMs = AGAIN_MS / 10): Promise<T> {
  for (let tried = 1; ; tried++) {
    try {
      return await request();
    } catch (error) {
      if (isFinal(error) || tried === TRIES || (error as Error).name === 'AbortError') throw error;
    }
    await pause(systemTimers, pauseMs);
  }
}
