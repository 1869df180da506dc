import assert from 'node:assert/strict';
import { EventEmitter, on } from 'node:events';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { TransactionView } from '@idunn/authority';
import { ok, refusal, refused } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import type { LoggedRequest } from './comparison.ts';
import type { Circumstances, OldVersionTrial, WayBack } from './obstacles.ts';
import type { WatchRecord } from './record.ts';
import { type Watched, watchDeployment } from './watch.ts';

function bench(
  changes: {
    wayBack?: Partial<WayBack>;
    trial?: OldVersionTrial | undefined;
    before?: number;
    lateMs?: number;
    failedAtMs?: number;
    record?: Partial<WatchRecord>;
    outcome?: string;
  } = {},
) {
  const time = new FakeTime();
  const [log, appended] = [[] as LoggedRequest[], new EventEmitter()];
  const visit = (times: number, status: number, client?: string, path = '/') => {
    const batch = Array.from({ length: times }, (_, at) => ({
      atMs: time.clock.wallMs(),
      client: client ?? `c${at}`,
      method: 'GET',
      host: 'shop',
      path,
      status,
      bytes: 0,
      durationMs: 0,
    }));
    log.push(...batch);
    appended.emit('batch', batch);
  };
  visit(changes.before ?? 50, 200);
  if (changes.before === undefined) visit(30, 200, undefined, '/pay');
  const { failedAtMs } = changes;
  if (failedAtMs !== undefined) log.push(...log.slice(0, 50).map((one) => ({ ...one, atMs: failedAtMs, status: 500 })));
  time.pass(1_000);
  const [since = '', until = ''] = [0, 60_000].map((ms) => new Date(time.clock.wallMs() + ms).toISOString());
  const seen = {
    record: {
      schema: 'idunn.watch/v1',
      target: 'shop',
      operationId: null,
      shown: { transaction: 'tx-1', revision: 'new', state: 'watching', since, until, because: null },
      previous: { release: 'sha256:old', revision: 'old', sinceMs: 0, untilMs: time.clock.wallMs() },
      ...changes.record,
    } as WatchRecord,
    circumstances: { incidents: [], storeDown: null } as Circumstances,
    operations: new Set<string>(),
    steps: 0,
    diesAt: 0,
  };
  let ids = 0;
  const step = () => assert.notEqual(++seen.steps, seen.diesAt, 'the daemon died');
  const world: Watched = {
    clock: time.clock,
    timers: time,
    accessLog: async (_since, signal) =>
      ok(
        (async function* () {
          const later = on(appended, 'batch', { signal });
          yield* [[...log], 'end' as const];
          for await (const [batch] of later) yield batch;
        })(),
      ),
    circumstances: async () => seen.circumstances,
    wayBack: async () => ({ isAllowed: true, isFrozen: false, deployed: {}, hasState: false, ...changes.wayBack }),
    tryOldVersion: async () => changes.trial ?? { kind: 'not-tried', because: 'no sandbox' },
    async submit({ operationId }) {
      step();
      if (changes.outcome === 'refused') return refused(refusal('queue-full', 'It is full.'));
      seen.operations.add(operationId);
      step();
      return ok({ transaction: 'tx-2' });
    },
    transaction: async () => ({ result: { outcome: changes.outcome ?? 'admitted' } }) as TransactionView,
    suspect: () => undefined,
    freshId: () => `op-${++ids}`,
    async keep(record) {
      step();
      seen.record = record;
      step();
    },
  };
  const run = (): Promise<void> => watchDeployment(world, seen.record, new AbortController().signal).catch(run);
  time.pass(changes.lateMs ?? 0);
  void run();
  /** Each second brings these requests. */
  const pass = async (seconds: number, times = 0, status = 200, client?: string) => {
    for (let second = 0; second < seconds; second++) {
      await setImmediate();
      visit(times, status, client);
      await setImmediate();
      time.pass(1_000);
    }
    await setImmediate();
    return seen.record.shown.state;
  };
  return { seen, pass, visit, because: () => seen.record.shown.because ?? '' };
}

test('a daemon that dies at any step rolls back exactly once', async () => {
  for (let diesAt = 0; diesAt <= 6; diesAt++) {
    const { seen, pass } = bench();
    seen.diesAt = diesAt;
    assert.equal(await pass(15, 5, 500), 'rolled-back', `at step ${diesAt}`);
    assert.equal(seen.operations.size, 1);
    assert.ok(seen.steps >= 6);
  }
});

test('a sound version passes at the end, also after a burst of errors', async () => {
  const { pass } = bench();
  await pass(1, 30, 502);
  assert.equal(await pass(58, 5), 'watching');
  assert.equal(await pass(2, 5), 'passed');
});

test('without traffic before, after, or after a suspicion, the word is not judged', async () => {
  assert.equal(await bench({ before: 2 }).pass(1), 'not-judged');
  assert.equal(await bench().pass(61), 'not-judged');
  const { pass, because } = bench();
  await pass(1, 8, 500);
  assert.equal(await pass(61), 'not-judged');
  assert.match(because(), /^8 of 8 .* too few requests followed/);
});

test('an outage of the store, a dependency or the disk, or a restore, is not blamed on the version', async () => {
  const outages = [
    { storeDown: 'refused' },
    { dependencies: [{ ready: false }] },
    { incidents: ['disk-full'] },
    { hadRestore: true },
  ];
  for (const outage of outages) {
    const { seen, pass } = bench();
    await pass(1, 5, 500);
    Object.assign(seen.circumstances, outage);
    assert.equal(await pass(10, 5, 500), 'not-judged');
    assert.equal(seen.operations.size, 0);
  }
});

const migration = (breaksOld: string[], changes = ['drops a.b']) => ({
  hasState: true,
  deployed: { migration: { from: 'a', to: 'a', database: { changes, breaksOld } } },
});

for (const [wayBack, why, client, trial] of [
  [{ isAllowed: false }, /rollback is off/],
  [{ isFrozen: true }, /frozen/],
  [migration(['drops a.b']), /breaks the old version/],
  [migration([]), /unproven on it \(no sandbox/],
  [{ hasState: true }, /may have been migrated/],
  [{ hasState: true }, /fails on a copy/, undefined, { kind: 'failed', because: 'GET / answered 500' }],
  [{}, /one client/, 'scanner'],
] as const) {
  test(`a rise without a rollback is reported until it ends: ${why.source}`, async () => {
    const { seen, pass, because } = bench({ wayBack, trial });
    assert.equal(await pass(100, 5, 500, client), 'errors');
    assert.match(because(), why);
    assert.equal(await pass(130, 5), 'recovered');
    assert.equal(seen.operations.size, 0);
  });
}

test('an unchanged schema, or a trial of the old version, allows the rollback', async () => {
  for (const changes of [
    { wayBack: migration([], []) },
    { wayBack: migration([]), trial: { kind: 'passed' } as const },
  ]) {
    assert.equal(await bench(changes).pass(10, 5, 500), 'rolled-back');
  }
});

test('a rollback that fails is not tried again', async () => {
  for (const outcome of ['aborted', 'refused']) {
    const { seen, pass, because } = bench({ outcome });
    assert.equal(await pass(50, 5, 500), 'errors');
    assert.match(because(), /could not roll back/);
    assert.equal(seen.record.operationId, 'op-1');
  }
});

test('good pages do not clear a suspected one', async () => {
  const { pass, visit } = bench();
  await pass(1, 20);
  visit(3, 500, undefined, '/pay');
  await pass(2);
  visit(2, 500, undefined, '/pay');
  assert.equal(await pass(60, 5), 'not-judged');
});

test('a daemon that returns long after the watch rolls nothing back', async () => {
  assert.equal(await bench({ lateMs: 86_400_000 }).pass(10, 5, 500), 'not-judged');
});

test('the first errors may be one client’s by chance, so the watch waits for more', async () => {
  const { pass, because } = bench();
  assert.equal(await pass(10, 1, 500, 'first'), 'watching');
  assert.equal(await pass(3, 5, 500), 'rolled-back');
  assert.match(because(), /^1\d of 1\d requests/);
});

test('errors are reported, but not undone, after a rollback or a version that had no visitors', async () => {
  const previous = { release: 'sha256:old', revision: 'old', sinceMs: 1_500, untilMs: 2_000 };
  for (const [record, why] of [
    [{ isRollback: true }, /a rollback already/],
    [{ previous, earlierMs: 0 }, /may have the same fault/],
  ] as const) {
    const { pass, because } = bench({ record });
    assert.equal(await pass(10, 5, 500), 'errors');
    assert.match(because(), why);
  }
});

test('a fault that the version before already had, during its own watch, is still a rise', async () => {
  const previous = { release: 'sha256:old', revision: 'old', sinceMs: 1_500, untilMs: 2_000 };
  const { pass, because } = bench({ record: { previous, earlierMs: 0 }, failedAtMs: 1_600 });
  assert.equal(await pass(10, 5, 500), 'errors');
  assert.match(because(), /the version before had errors too/);
});
