import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import { BuildCaches, type BuildCachesDeps } from './build-caches.ts';

const [MINUTE_MS, DAY_MS] = [60_000, 86_400_000];
type Transaction = Awaited<ReturnType<BuildCachesDeps['transactionOf']>>;

/** `blog` runs on the machine `raven`, and every other service on `local`. */
function fleet() {
  const time = new FakeTime();
  const transactions = new Map<string, Transaction>();
  const prunings: { machine: string; signal: AbortSignal; end: (outcome: Outcome<null>) => void }[] = [];
  const warnings: string[] = [];
  const caches = new BuildCaches({
    machines: () => ['local', 'raven'],
    machineOf: (target) => (target === 'blog' ? 'raven' : 'local'),
    transactionOf: async (target) => transactions.get(target) ?? null,
    limit: (machine, signal) =>
      new Promise((end) => {
        prunings.push({ machine, signal, end });
        signal.addEventListener('abort', () => end(refused(refusal('container-engine-unreachable', 'Aborted.'))));
      }),
    clock: time.clock,
    timers: time,
    warn: (text) => warnings.push(text),
  });
  caches.start();
  return {
    transactions,
    prunings,
    warnings,
    machines: () => prunings.map(({ machine }) => machine),
    enter: (target: string, phase: 'planned' | 'sealed'): void => {
      transactions.set(target, { waitingOn: null });
      caches.notice({ at: '', target, transaction: target, event: 'phase', phase, tookMs: null, note: null });
    },
    pass: async (spanMs: number): Promise<void> => {
      await settled();
      time.pass(spanMs);
      await settled();
    },
  };
}

test('a machine prunes after a build, once none of its services is being deployed', async () => {
  const { enter, pass, machines, transactions, prunings } = fleet();
  enter('shop', 'sealed');
  enter('wiki', 'planned');
  enter('blog', 'planned');
  transactions.delete('shop');
  await pass(MINUTE_MS);
  assert.deepEqual(machines(), []);
  transactions.delete('wiki');
  await pass(MINUTE_MS);
  assert.deepEqual(machines(), ['local']);
  prunings[0]?.end(ok(null));
  await pass(MINUTE_MS);
  assert.deepEqual(machines(), ['local']);
});

test('a deployment ends the pruning on its machine, which goes on afterwards', async () => {
  const { enter, pass, machines, transactions, prunings, warnings } = fleet();
  enter('shop', 'sealed');
  transactions.clear();
  await pass(MINUTE_MS);
  enter('blog', 'planned');
  assert.equal(prunings[0]?.signal.aborted, false);
  enter('wiki', 'planned');
  assert.equal(prunings[0]?.signal.aborted, true);
  await pass(MINUTE_MS);
  assert.deepEqual(machines(), ['local']);
  transactions.clear();
  await pass(MINUTE_MS);
  assert.deepEqual([machines(), warnings], [['local', 'local'], []]);
});

test('a deployment that waits for an operator holds nothing up', async () => {
  const { enter, pass, machines, transactions } = fleet();
  enter('shop', 'sealed');
  const wait = { what: 'a freeze', since: '', until: null, remedy: '' };
  transactions.set('shop', { waitingOn: { ...wait, endsAlone: true } });
  await pass(MINUTE_MS);
  assert.deepEqual(machines(), []);
  transactions.set('shop', { waitingOn: { ...wait, endsAlone: false } });
  await pass(MINUTE_MS);
  assert.deepEqual(machines(), ['local']);
});

test('every machine prunes daily, and a failure is reported once a day', async () => {
  const { pass, machines, prunings, warnings } = fleet();
  await pass(10 * MINUTE_MS);
  prunings[0]?.end(ok(null));
  prunings[1]?.end(refused(refusal('container-engine-unreachable', 'Docker is stopped.')));
  await pass(DAY_MS - MINUTE_MS);
  assert.deepEqual(machines(), ['local', 'raven']);
  assert.deepEqual(warnings, ['Docker’s build cache on raven was not pruned: Docker is stopped.']);
  await pass(MINUTE_MS);
  assert.equal(prunings.length, 4);
});
