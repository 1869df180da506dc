import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { inspect } from 'node:util';
import type { Records } from './app.ts';

const CLIENTS = ['a', 'b'];
/** Between two requests of a client: the build runs on the same cores. */
const THINK_MS = 50;

export interface Tally {
  readonly requests: number;
  /** What each failed request got. */
  readonly failures: readonly string[];
  readonly acknowledged: readonly string[];
  /** The longest that a request took. */
  readonly longestMs: number;
}

/** Clients write, or read `/` of an app without state, until `act` has ended. They never repeat a request. */
export async function underLoad(url: string, records: Records | undefined, act: () => Promise<void>): Promise<Tally> {
  const tally = { requests: 0, failures: [] as string[], acknowledged: [] as string[], longestMs: 0 };
  // A proof may put one app under load several times, and no id may repeat.
  const round = randomUUID().slice(0, 8);
  const done = new AbortController();
  const ask = async (id: string): Promise<void> => {
    const answer = await (records?.write(url, id) ?? fetch(url));
    const body = await answer.text();
    if (!answer.ok) tally.failures.push(`${answer.status} ${body.slice(0, 80)}`);
    else if (records !== undefined) tally.acknowledged.push(id);
  };
  const clients = CLIENTS.map(async (client) => {
    for (let count = 0; !done.signal.aborted; count++) {
      const begun = performance.now();
      await ask(`${client}${round}${count}`).catch((error: Error) =>
        tally.failures.push(inspect(error.cause ?? error).slice(0, 80)),
      );
      tally.requests += 1;
      tally.longestMs = Math.max(tally.longestMs, performance.now() - begun);
      await pause(THINK_MS);
    }
  });
  try {
    await act();
  } finally {
    done.abort();
    await Promise.all(clients);
  }
  return tally;
}
