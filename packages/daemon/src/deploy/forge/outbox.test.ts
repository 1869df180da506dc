import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ATTEMPTS_LIMIT, outbox, WAITING_LIMIT } from './outbox.ts';
import type { CommitStatus, SendResult } from './status-api.ts';

/** Time passes only in `drained`, which returns each request as `SECOND COMMIT STATE`. */
function outboxOf(answer: (count: number) => Partial<SendResult> = () => ({})) {
  const sent: string[] = [];
  const timers: (() => void)[] = [];
  let nowMs = 0;
  const after = (ms: number, fire: () => void) => {
    timers.push(() => {
      nowMs += ms;
      fire();
    });
    return () => undefined;
  };
  const send = ({ commit, state }: CommitStatus): Promise<SendResult> => {
    const count = sent.push(`${nowMs / 1_000} ${commit} ${state}`);
    return Promise.resolve({ outcome: 'sent', detail: '', waitMs: 0, ...answer(count) });
  };
  const queue = outbox(send, { after }, new AbortController().signal);
  return {
    queue: (commit: string, state: CommitStatus['state'], context = 'idunn/shop') =>
      queue({ commit, state, context, url: null, description: '' }),
    drained: async (): Promise<string[]> => {
      for (await turn(); timers.length > 0; await turn()) timers.shift()?.();
      return sent;
    },
  };
}

test('statuses go out a second apart, and only the newest of a commit and context', async () => {
  const { queue, drained } = outboxOf();
  queue('a', 'pending');
  queue('b', 'pending');
  queue('a', 'success');
  queue('b', 'failure');
  queue('b', 'success', 'idunn/shop/preview');
  assert.deepEqual(await drained(), ['0 a pending', '1 a success', '2 b failure', '3 b success']);
});

test('a rate limit holds every status back, and the retry carries the newer state', async () => {
  const { queue, drained } = outboxOf((count) => (count === 1 ? { outcome: 'failed', waitMs: 90_000 } : {}));
  queue('a', 'pending');
  queue('b', 'pending');
  await turn();
  queue('a', 'success');
  assert.deepEqual(await drained(), ['0 a pending', '90 a success', '91 b pending']);
});

test('a failure is tried a limited number of times, a rejection once, and the queue has a limit', async () => {
  const failing = outboxOf(() => ({ outcome: 'failed' }));
  failing.queue('a', 'success');
  const sent = await failing.drained();
  assert.deepEqual([sent.length, sent.at(-1)], [ATTEMPTS_LIMIT, '254 a success']);
  const { queue, drained } = outboxOf(() => ({ outcome: 'rejected' }));
  for (let commit = 0; commit < 2 * WAITING_LIMIT; commit++) queue(`${commit}`, 'success');
  assert.equal((await drained()).length, WAITING_LIMIT + 1);
});
