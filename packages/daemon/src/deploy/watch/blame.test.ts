import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import { wayToPrevious } from '../../apps/variables/previous.ts';
import { causeOf, correctionOf, remedyOf, retryOf, statusOf } from './report.ts';
import { bench, migration } from './testing/bench.ts';

for (const [what, between, good] of [
  ['had no visitors', [{}, {}], 'old'],
  ['failed too', [{ '/': 500 }, { '/': 500 }, { '/': 500 }], 'old'],
  ['failed on another page', [{ '/': 200, '/pay': 500 }], 'old'],
  ['were not asked for the failing page', [{ '/pay': 200 }], 'old'],
  ['came after a fix', [{ '/': 500 }, { '/': 200 }, {}], 'between1'],
] as const) {
  test(`a rollback goes past versions that ${what}`, async () => {
    const { pass, seen } = bench({ between });
    assert.equal(await pass(10, 5, 500), 'rolled-back');
    assert.equal(seen.rolledBackTo, `sha256:${good}`);
  });
}

test('the advice names the last good version, with what must come before its rollback', async () => {
  const back = 'idunn rollback shop --to old';
  const withData = (backup: string) =>
    `idunn backup shop --verify ${backup} && idunn down shop && idunn restore shop --from ${backup} && ${back}`;
  const deployed = [migration([]), migration(['drops a.b'], [], '/b/2'), migration([], [])].flatMap(
    (one) => one.deployed,
  );
  for (const [wayBack, command] of [
    [{ isAllowed: false }, back],
    [{ hasState: true, deployed }, withData('/b/2')],
    [{ isAllowed: false, ...migration([]) }, withData('/b/1')],
    [
      { refusal: refusal('grant-withdrawn', '.'), unset: ['A'] },
      `idunn env set shop A --from old --no-restart && ${back}`,
    ],
    [{ refusal: refusal('interpreter-changed', '.') }, 'idunn up shop --ref old'],
    [{ lacksMigrations: true }, 'idunn up shop --ref old'],
    [{ isSameVersion: true, ...migration([]) }, withData('/b/1')],
    [{ isSameVersion: true }, undefined],
  ] as const) {
    const { pass, seen } = bench({ wayBack, between: [{ '/': 500 }], trial: { kind: 'failed', because: '500' } });
    assert.equal(await pass(10, 5, 500), 'errors');
    assert.equal(statusOf(seen.record).command, command);
    assert.ok(remedyOf(seen.record, 'errors-after-deployment')?.endsWith(command ?? 'no rollback does that.'));
  }
});

test('the advice goes back to a secret’s previous value, which a rollback by hand would not do', async () => {
  const way = wayToPrevious('shop', [{ name: 'key', storedFor: 'shop', variables: ['KEY'] }] as never) ?? assert.fail();
  for (const [isOnlyChange, command] of [
    [true, 'idunn env set shop KEY --previous'],
    [false, 'idunn env set shop KEY --previous --no-restart && idunn rollback shop --to old'],
  ] as const) {
    const { pass, seen } = bench({ wayBack: { isAllowed: false, secrets: { ...way, isOnlyChange } } });
    assert.equal(await pass(10, 5, 500), 'errors');
    assert.deepEqual([statusOf(seen.record).command, seen.record.blame], [command, null]);
  }
});

test('a page that nobody visited before counts only if the old version does not fail it', async () => {
  const crawled = bench({ oldFails: ['/feed'] });
  assert.equal(await crawled.pass(20, 5, 500, undefined, '/feed'), 'watching');
  assert.equal(await crawled.pass(10, 5, 500, undefined, '/pay'), 'rolled-back');
  assert.equal(await bench().pass(10, 5, 500, undefined, '/feed'), 'rolled-back');
});

test('if the old version fails alike, the blame is withdrawn, wherever the daemon dies', async () => {
  for (let diesAt = 0; diesAt <= 10; diesAt++) {
    const { pass, seen } = bench({ oldFails: ['/'] });
    seen.diesAt = diesAt;
    assert.equal(await pass(25, 5, 500), 'not-judged');
    assert.deepEqual([seen.operations.size, causeOf(seen.record), retryOf(seen.record)?.commit], [1, null, 'new']);
    assert.match(correctionOf(seen.record) ?? '', /commit new did not cause the errors/);
    assert.equal(retryOf({ ...seen.record, earlierBlame: seen.record.blame }), undefined);
  }
});

test('the blame stays if the old version fails less, elsewhere, in an outage or much later', async () => {
  const afterwards: ((it: ReturnType<typeof bench>) => unknown)[] = [
    ({ visit }) => [visit(70, 200), visit(30, 500)],
    ({ visit }) => visit(100, 500, undefined, '/pay'),
    ({ visit, seen }) => [Object.assign(seen.circumstances, { storeDown: 'refused' }), visit(100, 500)],
    ({ visit, pass }) => pass(70).then(() => visit(100, 500)),
  ];
  for (const happen of afterwards) {
    const it = bench();
    await it.pass(10, 5, 500);
    await happen(it);
    assert.equal(await it.pass(5), 'rolled-back');
  }
});

test('a migration may break both versions, so it keeps the blame', async () => {
  const { pass, seen } = bench({ oldFails: ['/'], wayBack: migration([]), trial: { kind: 'passed' } });
  assert.equal(await pass(25, 5, 500), 'errors');
  assert.match(statusOf(seen.record).command ?? '', /restore shop --from \/b\/1/);
  assert.deepEqual([seen.operations.size, retryOf(seen.record)], [1, undefined]);
});

test('a rollback by hand that does not help withdraws the blame too', async () => {
  const lastGood = { release: 'sha256:new', revision: 'new' };
  const risen = [{ group: 'GET /', share: 1 }];
  const earlierBlame = { revision: 'blamed', lastGood, risen, data: 'unchanged', backup: null } as const;
  const { pass, because } = bench({ record: { isRollback: true, earlierBlame } });
  assert.equal(await pass(10, 5, 500), 'not-judged');
  assert.match(because(), /commit blamed did not cause/);
});

for (const [what, wayBack] of [
  ['migrated the data at its start', { hasState: true }],
  ['written rows that break both versions', migration([], [])],
] as const) {
  test(`polling does not bring back a commit that may have ${what}`, async () => {
    const { pass, seen } = bench({ oldFails: ['/'], wayBack, trial: { kind: 'passed' } });
    assert.equal(await pass(25, 5, 500), 'not-judged');
    assert.match(correctionOf(seen.record) ?? '', /^Probably .* unless it has damaged the data/);
    assert.equal(retryOf(seen.record), undefined);
  });
}
