import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bench, migration } from './testing/bench.ts';

test('a daemon that dies at any step rolls back exactly once', async () => {
  for (let diesAt = 0; diesAt <= 8; diesAt++) {
    const { seen, pass } = bench();
    seen.diesAt = diesAt;
    assert.equal(await pass(15, 5, 500), 'rolled-back', `at step ${diesAt}`);
    assert.equal(seen.operations.size, 1);
    assert.ok(seen.steps >= 8);
  }
});

test('a sound version passes at the end, also after a burst of errors', async () => {
  const { pass } = bench();
  await pass(1, 30, 502);
  assert.equal(await pass(58, 5), 'watching');
  assert.equal(await pass(2, 5), 'passed');
});

test('without traffic before, after, or after a suspicion, the verdict is not-judged', async () => {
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

const REINDEXED = { changes: [], breaksOld: ['other indexes'], containers: { upgrades: [{ from: 17, to: 17 }] } };

for (const [wayBack, why, client, trial] of [
  [{ isAllowed: false }, /rollback is off/],
  [{ isFrozen: true }, /frozen/],
  [migration(['drops a.b']), /breaks the old version/],
  [migration([]), /unproven on it \(no sandbox/],
  // New indexes do not rule the old version out, so it is tried.
  [
    { hasState: true, deployed: [{ migration: { from: 'a', to: 'a', backup: '/b/1', database: REINDEXED } }] },
    /is unproven/,
  ],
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

test('a rollback of new code also puts back the secrets that came with it, and says so', async () => {
  const { pass, because } = bench({ newSecrets: ['KEY'] });
  assert.equal(await pass(10, 5, 500), 'rolled-back');
  assert.match(because(), /put back the old value of KEY/);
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

test('errors after a rollback by hand are reported, but not undone', async () => {
  const { pass, because } = bench({ record: { isRollback: true } });
  assert.equal(await pass(10, 5, 500), 'errors');
  assert.match(because(), /a rollback already/);
});
