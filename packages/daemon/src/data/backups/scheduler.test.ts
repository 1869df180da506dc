import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { Plan } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import type { BackupFile } from '@idunn/stores';
import { BackupScheduler, OVERDUE_MS, RETRY_MS } from './scheduler.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const fileAt = (atMs: number): BackupFile =>
  ({ file: `${atMs}`, manifest: { takenAt: new Date(atMs).toISOString() } }) as BackupFile;

/** A target that is backed up daily at midnight. Its clock begins a second after one. */
function bench(lastMs: number | null) {
  const time = new FakeTime();
  const seen = { attempts: 0, pruned: 0, causes: [] as string[], isUnsure: false };
  const world = {
    isBound: true,
    isValid: true,
    isRemoved: false,
    isSilent: false,
    answer: async (): Promise<Outcome<BackupFile>> => ok(fileAt(0)),
  };
  const scheduler = new BackupScheduler({
    keeper: {
      settingsOf: () => {
        const schedule = world.isBound && world.isValid ? { cron: '0 0 * * *', timeZone: 'UTC' } : null;
        return { location: { target: 'app' }, keep: 2, schedule };
      },
      isSilent: () => world.isSilent,
      servedPlan: async () => (world.isRemoved ? null : ({ state: {} } as Plan)),
      scheduled: async () => (lastMs === null ? [] : [fileAt(lastMs)]),
      take: () => {
        seen.attempts += 1;
        return world.answer();
      },
      prune: async () => void seen.pruned++,
    },
    targets: () => new Map([['app', world.isValid]]),
    report: (_target, causes, unsure) =>
      Object.assign(seen, { causes: [...causes.keys()], isUnsure: unsure !== undefined }),
    clock: time.clock,
    timers: time,
    log: () => {},
  });
  const pass = async (spanMs: number): Promise<void> => {
    scheduler.look();
    await turn();
    for (let passed = 0; passed < spanMs; passed += MINUTE_MS) {
      time.pass(MINUTE_MS);
      await turn();
    }
  };
  return { seen, world, pass };
}

test('the first backup is taken at once, missed ones are made up for by one, and none is taken twice', async () => {
  for (const [lastMs, atOnce] of [
    [null, 1],
    [-5 * DAY_MS, 1],
    [500, 0],
    [9 * DAY_MS, 1],
  ] as const) {
    const { seen, pass } = bench(lastMs);
    await pass(10 * MINUTE_MS);
    assert.equal(seen.attempts, atOnce);
    await pass(DAY_MS);
    assert.deepEqual(seen, { attempts: atOnce + 1, pruned: atOnce + 1, causes: [], isUnsure: false });
  }
});

test('a failure is an incident and deletes nothing; it is retried until a backup succeeds', async () => {
  const { seen, world, pass } = bench(null);
  world.answer = async () => refused(refusal('backup-no-space', 'The disk is full.'));
  await pass(RETRY_MS);
  assert.deepEqual([seen.attempts, seen.pruned, seen.causes], [2, 0, ['backup-failed']]);
  world.answer = async () => ok(fileAt(0));
  await pass(RETRY_MS);
  assert.deepEqual([seen.attempts, seen.causes], [3, []]);
});

test('a new service that has written nothing yet has no incident until its next backup is due', async () => {
  const { seen, world, pass } = bench(null);
  world.answer = async () => refused(refusal('nothing-to-back-up', 'No store is there.'));
  await pass(2 * RETRY_MS);
  assert.deepEqual([seen.attempts, seen.causes], [1, []]);
  await pass(DAY_MS);
  assert.deepEqual(seen.causes, ['backup-failed']);
});

test('I10: a backup that hangs closes no incident, and becomes overdue', async () => {
  const { seen, world, pass } = bench(null);
  world.answer = () => new Promise(() => {});
  await pass(MINUTE_MS);
  assert.deepEqual([seen.causes, seen.isUnsure], [[], true]);
  await pass(OVERDUE_MS);
  assert.deepEqual([seen.attempts, seen.causes], [1, ['backup-overdue']]);
});

test('a binding with a fault keeps its schedule; one without a schedule ends it and its incidents', async () => {
  const { seen, world, pass } = bench(null);
  world.answer = async () => refused(refusal('backup-no-space', 'The disk is full.'));
  await pass(0);
  world.isValid = false;
  await pass(RETRY_MS);
  Object.assign(world, { isValid: true, isBound: false });
  await pass(RETRY_MS);
  assert.deepEqual([seen.attempts, seen.causes], [2, []]);
});

test('a binding with a fault is an incident, also for a daemon that never saw its schedule', async () => {
  const { seen, world, pass } = bench(null);
  for (const isValid of [false, true, false, true]) {
    world.isValid = isValid;
    await pass(0);
    assert.deepEqual(seen.causes, isValid ? [] : ['backup-binding-invalid']);
  }
});

test('what would stop a restore is an incident until a backup is free of it; other warnings are none', async () => {
  const { seen, world, pass } = bench(null);
  const warn = (...warnings: string[]): void => {
    world.answer = async () => ok({ ...fileAt(0), manifest: { ...fileAt(0).manifest, warnings } });
  };
  warn('An index is odd.', 'A restore here would be refused. There is no room.');
  await pass(2 * RETRY_MS);
  assert.deepEqual([seen.attempts, seen.pruned, seen.causes], [1, 1, ['backup-unrestorable']]);
  warn('An index is odd.');
  await pass(DAY_MS);
  assert.deepEqual([seen.attempts, seen.causes], [2, []]);
});

test('a target that was removed is not backed up, though its binding stays', async () => {
  const { seen, world, pass } = bench(null);
  world.answer = async () => refused(refusal('backup-no-space', 'The disk is full.'));
  await pass(0);
  world.isRemoved = true;
  await pass(RETRY_MS);
  assert.deepEqual([seen.attempts, seen.causes], [1, []]);
});

test('I10: a backup waits for a silent machine, becomes overdue, and is taken on its return', async () => {
  const { seen, world, pass } = bench(500);
  world.isSilent = true;
  await pass(RETRY_MS);
  assert.deepEqual([seen.attempts, seen.causes, seen.isUnsure], [0, [], true]);
  world.isSilent = false;
  await pass(0);
  world.isSilent = true;
  await pass(DAY_MS + OVERDUE_MS + MINUTE_MS);
  assert.deepEqual([seen.attempts, seen.causes], [0, ['backup-overdue']]);
  world.isSilent = false;
  await pass(0);
  assert.deepEqual([seen.attempts, seen.causes], [1, []]);
});
