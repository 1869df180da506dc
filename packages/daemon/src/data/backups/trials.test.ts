import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { BackupTrial } from '@idunn/client';
import type { Plan } from '@idunn/config';
import { ok, type RecordStore } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import type { BackupFile } from '@idunn/stores';
import { IDUNN } from './manager.ts';
import { BackupScheduler } from './scheduler.ts';
import { BackupTrials, TRIAL_DELAY_MS } from './trials.ts';

const DAY_MS = 86_400_000;
type Result = Pick<BackupTrial, 'outcome' | 'offsite'>;

/** A target that is backed up daily at midnight, under daemons that share one store. */
async function bench(tryDays = 7) {
  const time = new FakeTime();
  const records = new Map<string, unknown>();
  const store = {
    list: async () => [...records.values()].map((value) => ({ value })),
    async commit({ mutations }: Parameters<RecordStore['commit']>[0]) {
      for (const { key, next } of mutations) records.set(key.id, next);
    },
  } as unknown as RecordStore;
  const world = { result: { outcome: 'verified' } as Result, isBusy: false };
  const seen = { tried: 0, incident: undefined as string | undefined, isUnsure: false };
  const backups: BackupFile[] = [];
  const now = (): string => new Date(time.clock.wallMs()).toISOString();
  const shared = { clock: time.clock, timers: time, log: assert.fail };

  async function start() {
    const trials: BackupTrials = new BackupTrials({
      ...shared,
      store,
      isBusy: () => world.isBusy,
      changed: () => scheduler.look(),
      async run({ target }) {
        seen.tried += 1;
        const about = { target, file: 'f', takenAt: null, triedAt: now(), commit: 'c', counts: null, notes: [] };
        return ok({ schema: 'idunn.backup-trial/v1', ...about, reason: 'Why.', ...world.result });
      },
    });
    const scheduler: BackupScheduler = new BackupScheduler({
      ...shared,
      trials,
      keeper: {
        settingsOf: (target) => ({ location: { target }, keep: 2, tryDays, schedule: DAILY }),
        isSilent: () => false,
        servedPlan: async () => ({ state: {} }) as Plan,
        scheduled: async () => backups,
        async take() {
          const taken = { file: now(), manifest: { takenAt: now() } } as BackupFile;
          backups.unshift(taken);
          return ok(taken);
        },
        prune: async () => {},
      },
      targets: () => TARGETS,
      report(_target, causes, unsure) {
        seen.incident = causes.get('backup-unrestorable');
        seen.isUnsure = unsure?.has('backup-unrestorable') === true;
      },
    });
    await trials.load();
    scheduler.look();
    await turn();
    return { trials, stop: () => Promise.all([scheduler.stop(), trials.stop()]) };
  }

  let daemon = await start();
  return {
    world,
    seen,
    pass: async (ms: number): Promise<void> => {
      for (let left = ms; left > 0; left -= TRIAL_DELAY_MS) {
        time.pass(Math.min(left, TRIAL_DELAY_MS));
        await turn();
      }
    },
    restart: async (): Promise<void> => {
      await daemon.stop();
      daemon = await start();
    },
    tryNow: async (result: Result, file?: string): Promise<void> => {
      world.result = result;
      await daemon.trials.try({ target: 'app', file, by: IDUNN }, new AbortController().signal);
    },
    status: () => daemon.trials.statusOf('app')?.outcome,
  };
}

const DAILY = { cron: '0 0 * * *', timeZone: 'UTC' };
const TARGETS = new Map([['app', true]]);

test('the first backup is tried once its upload has ended, and then one a week, across restarts', async () => {
  const { world, seen, pass, restart, status } = await bench();
  world.isBusy = true;
  await pass(3 * TRIAL_DELAY_MS);
  assert.equal(seen.tried, 0);
  world.isBusy = false;
  await pass(2 * TRIAL_DELAY_MS);
  assert.equal(seen.tried, 1);
  await restart();
  await pass(6 * DAY_MS);
  assert.deepEqual([seen.tried, status()], [1, 'verified']);
  await pass(2 * DAY_MS);
  assert.equal(seen.tried, 2);
});

test('backup_try_days = 0 turns the trials off', async () => {
  const { seen, pass } = await bench(0);
  await pass(2 * DAY_MS);
  assert.equal(seen.tried, 0);
});

test('I10: a failure is an incident until a trial of that copy passes, and the next backup is tried', async () => {
  const { world, seen, pass, restart, tryNow } = await bench();
  world.result = { outcome: 'failed' };
  await pass(2 * TRIAL_DELAY_MS);
  assert.equal(seen.incident, 'f failed its test restore. Why.');
  world.result = { outcome: 'not-tried' };
  await pass(DAY_MS);
  await restart();
  await tryNow({ outcome: 'verified' }, 'a named file');
  assert.deepEqual([seen.tried, seen.incident], [3, 'f failed its test restore. Why.']);
  await tryNow({ outcome: 'verified', offsite: { outcome: 'failed', reason: 'Gone.' } });
  await tryNow({ outcome: 'verified', offsite: { outcome: 'not-tried', reason: 'Away.' } });
  assert.equal(seen.incident, 'The off-site copy failed its test restore. Gone.');
  await tryNow({ outcome: 'verified', offsite: { outcome: 'identical', reason: null } });
  await turn();
  assert.deepEqual([seen.incident, seen.isUnsure], [undefined, false]);
});
