import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok, refusal, refused } from '@idunn/kernel';
import { TagFollower, type TagFollowerDeps, WINDOW_MS } from './follower.ts';
import type { TagsRecord } from './record.ts';

const DAY_MS = 86_400_000;
/** 04:00 in Oslo. */
const DUE_MS = Date.parse('2027-01-05T03:00:00Z');

/** Each `lookAt` is a new daemon, which knows only the saved records. */
function world(overrides: Partial<TagFollowerDeps> = {}) {
  const records = new Map<string, TagsRecord>();
  const state = { nowMs: 0, ids: 0, saves: 0, crashAtSave: 0, incarnation: 'old', newest: 'wiki@2' };
  const [operations, failures] = [new Set<string>(), [] as string[]];
  const deps = {
    clock: { wallMs: () => state.nowMs },
    ids: { fresh: (prefix: string) => `${prefix}-${String(++state.ids).padStart(32, '0')}` },
    timers: { after: () => () => {} },
    targets: () => ['wiki'],
    timeOf: () => '04:00 Europe/Oslo',
    idle: async () => ({ generation: 1, incarnation: state.incarnation, release: 'r', revision: 'abc' }),
    newerImages: async () => ok(state.incarnation === 'updated' ? {} : { wiki: state.newest }),
    refusalOf: async () => undefined,
    isRunning: async () => false,
    async submit({ operationId }: { operationId: string }) {
      operations.add(operationId);
      return ok({ transaction: `tx-${operationId}` });
    },
    async save(record: TagsRecord) {
      if (++state.saves === state.crashAtSave) throw new Error('the daemon died');
      records.set(record.target, record);
    },
    onFailure: (target: string) => failures.push(target),
    onFault: (fault: unknown) => assert.match(String(fault), /the daemon died/),
    ...overrides,
  } as unknown as TagFollowerDeps;
  const follower = () => new TagFollower(deps, [...records.values()]);
  /** Returns how many updates were submitted so far. */
  async function lookAt(afterDueMs: number): Promise<number> {
    state.nowMs = DUE_MS + afterDueMs;
    await follower().look();
    return operations.size;
  }
  return { state, failures, lookAt, status: () => follower().statusOf('wiki', state.incarnation) };
}

test('tags are checked once, and only soon after the chosen hour', async () => {
  const { state, lookAt } = world();
  assert.deepEqual([await lookAt(-1_000), await lookAt(WINDOW_MS + 1_000), await lookAt(DAY_MS)], [0, 0, 1]);
  state.newest = 'wiki@3';
  assert.deepEqual([await lookAt(DAY_MS + 60_000), await lookAt(2 * DAY_MS)], [1, 2]);
});

test('a crash before or after the submission leads to exactly one update', async () => {
  for (const crashAtSave of [1, 2]) {
    const { state, lookAt } = world();
    state.crashAtSave = crashAtSave;
    assert.deepEqual([await lookAt(0), await lookAt(60_000), await lookAt(DAY_MS)], [crashAtSave - 1, 1, 1]);
  }
});

test('images that failed are held back, and those that were not tried get another chance', async () => {
  for (const [code, updates] of Object.entries({ 'migration-rehearsal-failed': 1, 'update-not-tried': 2 })) {
    const { lookAt, status } = world({ refusalOf: async () => code });
    assert.deepEqual([await lookAt(0), await lookAt(DAY_MS), status()?.heldBack], [1, updates, ['wiki']]);
  }
});

test('an update that is rolled back days later does not return', async () => {
  const { state, lookAt, status } = world();
  await lookAt(0);
  state.incarnation = 'updated';
  assert.deepEqual([await lookAt(DAY_MS), status()?.heldBack], [1, []]);
  state.incarnation = 'old';
  assert.equal(await lookAt(2 * DAY_MS), 1);
});

test('images that were live stay held back after a rollback past two updates, until their tag moves', async () => {
  const { state, lookAt, status } = world();
  await lookAt(0);
  Object.assign(state, { incarnation: 'second', newest: 'wiki@3' });
  await lookAt(DAY_MS);
  state.incarnation = 'old';
  assert.deepEqual([await lookAt(2 * DAY_MS), status()?.heldBack], [2, ['wiki']]);
  state.incarnation = 'old with another variable';
  assert.equal(await lookAt(3 * DAY_MS), 2);
  state.newest = 'wiki@4';
  assert.equal(await lookAt(4 * DAY_MS), 3);
});

test('an image that the operator has deployed and left is held back', async () => {
  const previous = { release: 'sha256:left', tags: ['wiki'] } as const;
  const { lookAt, status } = world({
    idle: async () => ({ generation: 1, incarnation: 'old', release: 'sha256:live', revision: 'abc', previous }),
    newerImages: async (_, release) => ok(release === previous.release ? {} : { wiki: 'wiki@2' }),
  });
  assert.deepEqual([await lookAt(0), status()?.heldBack], [0, ['wiki']]);
});

test('such an image is also held back if another tag of that release is gone', async () => {
  const previous = { release: 'sha256:left', tags: ['wiki', 'cache'] } as const;
  const gone = refused(refusal('image-unavailable', 'The image cache cannot be pulled.'));
  const { lookAt, status } = world({
    idle: async () => ({ generation: 1, incarnation: 'old', release: 'sha256:live', revision: 'abc', previous }),
    newerImages: async (_, release) => (release === previous.release ? gone : ok({ wiki: 'wiki@2' })),
  });
  assert.deepEqual([await lookAt(0), status()?.heldBack], [0, ['wiki']]);
});

test('a registry that fails is reported once a day', async () => {
  const { failures, lookAt, status } = world({ newerImages: async () => refused(refusal('image-unavailable', 'No.')) });
  for (const afterMs of [0, 60_000, DAY_MS]) await lookAt(afterMs);
  assert.deepEqual([failures.length, status()?.failure], [2, 'No.']);
});

test('a project waits for the update of another, unless that is stuck', async () => {
  const { lookAt } = world({ targets: () => ['wiki', 'blog'], isRunning: async () => true });
  assert.deepEqual([await lookAt(0), await lookAt(60_000), await lookAt(WINDOW_MS / 2)], [1, 1, 2]);
});
