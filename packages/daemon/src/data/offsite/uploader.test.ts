import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { StoredBackup } from '@idunn/client';
import type { OffsiteSettings } from '@idunn/config';
import { ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import { fileNameOf } from '@idunn/stores';
import { objectOf, storedAs } from './layout.ts';
import type { LocalBackup } from './local.ts';
import type { StoredMarker } from './markers.ts';
import type { CopyRound } from './restic/copies.ts';
import { type UploadRound, uploadRound } from './round.ts';
import { AFTER_DEPLOYMENT_MS, OffsiteUploader, OVERDUE_MS, RETRY_MS, WAITING_LIMIT } from './uploader.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const SETTINGS = {
  bucket: 'b',
  credentials: 'instance-role',
  format: 'age',
  recipients: [],
  schedule: { cron: '0 3 * * *', timeZone: 'UTC' },
  keepDays: 30,
  exclude: [],
} as const;
const FOLDERS = { fleet: 'f', source: 'f/m' };
const AWAY = refused(refusal('bucket-unreachable', 'The store gave no answer.'));

function bench(settings: OffsiteSettings = SETTINGS) {
  const time = new FakeTime();
  const world = {
    local: [] as LocalBackup[],
    stored: [] as StoredBackup[],
    store: 'up' as 'up' | 'away' | 'hangs',
    refuses: '',
    lacks: null as Refusal | null,
    drill: undefined as StoredMarker | undefined,
    hasServed: true,
    copies: 0,
    copyFault: null as Refusal | null,
    copyRounds: [] as CopyRound[],
    hasLost: false,
    hasOpenIncident: false,
    prunings: 0,
    pruningsForRoom: 0,
    isFleetUnchanged: false,
    isBusy: false,
    causes: [] as string[],
    isUnsure: false,
  };
  const take = (subject: string): void => {
    time.pass(1);
    const takenAt = new Date(time.clock.wallMs()).toISOString();
    const name = fileNameOf({ target: subject, kind: 'scheduled', takenAt });
    world.local.push({ file: name, name, bytes: 1, subject, takenAt, read: () => assert.fail() });
  };
  const bucket: UploadRound['bucket'] = {
    list: async () => (world.store === 'away' ? AWAY : ok([...world.stored])),
    async upload(_file, object) {
      if (world.store === 'hangs') await new Promise(() => {});
      const stored = storedAs(object, 201) ?? assert.fail();
      return stored.subject === world.refuses ? AWAY : ok(`key ${world.stored.push(stored)}`);
    },
    async remove(old) {
      world.stored = world.stored.filter((one) => !old.includes(one));
      return ok(null);
    },
  };
  const start = (): OffsiteUploader => {
    const uploader = new OffsiteUploader({
      settings: () => settings,
      local: {
        list: async () => ({ backups: [...world.local], faults: [] }),
        hasServed: async () => world.hasServed,
        isFleetUnchanged: async () => world.isFleetUnchanged,
        takeFleet: async () => {
          if (world.isBusy) return refused(refusal('backup-failed', 'Files changed.', { detail: { isBusy: true } }));
          take('main.fleet');
          return ok({ lacks: world.lacks });
        },
        async remove(old) {
          world.local = world.local.filter((one) => !old.includes(one));
        },
      },
      prepare: async () => FOLDERS,
      restic: {
        async copy(_, round) {
          world.copies += 1;
          world.copyRounds.push(round);
          const { copyFault, hasLost } = world;
          return copyFault === null ? { count: 1, faults: [], hasLost } : { count: 0, faults: [copyFault] };
        },
        prune: async (_, cause) => ok((world[cause === 'daily' ? 'prunings' : 'pruningsForRoom'] += 1)),
      },
      upload: (_, round) => uploadRound({ ...round, bucket, settings, folders: FOLDERS }),
      hasOpenIncident: () => world.hasOpenIncident,
      lastDrill: () => world.drill,
      report: (causes, unsure) => Object.assign(world, { causes: [...causes.keys()], isUnsure: unsure !== undefined }),
      clock: time.clock,
      timers: time,
      log: () => {},
    });
    uploader.look();
    return uploader;
  };
  const pass = async (spanMs: number): Promise<void> => {
    await turn();
    for (let passed = 0; passed < spanMs; passed += MINUTE_MS) {
      time.pass(MINUTE_MS);
      await turn();
    }
  };
  const subjects = () => world.stored.map(({ subject }) => subject);
  const store = (source: string, inMs: number): void => {
    const takenAt = new Date(time.clock.wallMs() + inMs).toISOString();
    const name = fileNameOf({ target: 'shop', kind: 'scheduled', takenAt });
    world.stored.push(storedAs(objectOf(source, name), 1) ?? assert.fail());
  };
  return { world, take, store, start, pass, subjects };
}

test('the fleet is backed up at once, after a target’s backup, after a deployment, and on the schedule', async () => {
  const { take, start, pass, subjects } = bench();
  const uploader = start();
  await pass(MINUTE_MS);
  take('shop');
  uploader.taken();
  await pass(MINUTE_MS);
  assert.deepEqual(subjects(), ['main.fleet', 'main.fleet', 'shop']);
  uploader.deployed();
  await pass(MINUTE_MS);
  assert.equal(subjects().length, 3);
  await pass(AFTER_DEPLOYMENT_MS);
  assert.equal(subjects().length, 4);
  await pass(DAY_MS);
  assert.equal(subjects().length, 5);
});

test('a machine on which nothing has served uploads nothing', async () => {
  const { world, start, pass } = bench();
  world.hasServed = false;
  start();
  await pass(DAY_MS);
  assert.deepEqual([world.stored, world.causes, world.isUnsure], [[], [], false]);
});

test('a bucket that is away and a new daemon delay the uploads, lose none, and the incident closes', async () => {
  const { world, take, start, pass } = bench();
  world.store = 'away';
  take('shop');
  const first = start();
  await pass(DAY_MS);
  assert.deepEqual(world.causes, ['offsite-failed', 'offsite-overdue']);
  assert.deepEqual([world.local.length, first.awaited(world.local).length], [3, 3]);
  await first.stop();
  const second = start();
  assert.deepEqual([world.isUnsure, second.holds(world.local[0]?.name ?? '')], [true, null]);
  await pass(MINUTE_MS);
  world.store = 'up';
  await pass(RETRY_MS.longest);
  assert.deepEqual([world.stored.length, world.causes, world.isUnsure], [4, [], false]);
  assert.deepEqual([world.local.length, second.awaited(world.local)], [2, []]);
});

test('files that change during the copy are retried quietly, and are an incident only if that lasts', async () => {
  const { world, start, pass, subjects } = bench();
  world.isBusy = true;
  start();
  await pass(MINUTE_MS);
  assert.deepEqual([world.causes, world.isUnsure], [[], true]);
  await pass(2 * RETRY_MS.longest);
  assert.deepEqual([subjects(), world.causes], [[], ['offsite-failed']]);
  world.isBusy = false;
  await pass(RETRY_MS.longest);
  assert.deepEqual([subjects(), world.causes], [['main.fleet'], []]);
});

test('files that change hide no failure of the bucket', async () => {
  const { world, start, pass } = bench();
  world.isBusy = true;
  world.store = 'away';
  start();
  await pass(0);
  assert.deepEqual(world.causes, ['offsite-failed']);
});

test('one backup that cannot be uploaded keeps no other back', async () => {
  const { world, take, start, pass, subjects } = bench();
  world.refuses = 'main.fleet';
  take('shop');
  start();
  await pass(MINUTE_MS);
  assert.deepEqual([subjects(), world.causes], [['shop'], ['offsite-failed']]);
});

test('while the bucket is away, only the newest few backups are held on the disk', async () => {
  const { world, take, start, pass } = bench();
  world.store = 'away';
  const uploader = start();
  for (let day = 0; day < 5; day++) {
    take('shop');
    await pass(DAY_MS);
  }
  const of = (subject: string) => world.local.filter((one) => one.subject === subject);
  assert.deepEqual(uploader.awaited(of('shop')), of('shop').slice(-WAITING_LIMIT).toReversed());
  assert.equal(of('main.fleet').length, WAITING_LIMIT);
});

test('commits that cannot be had are an incident, and no reason to back up the fleet again and again', async () => {
  const { world, start, pass } = bench();
  world.lacks = refusal('backup-failed', 'The origin is damaged.');
  const uploader = start();
  await pass(10 * RETRY_MS.longest);
  assert.deepEqual([world.stored.length, world.causes, (await uploader.run(false)).ok], [1, ['offsite-failed'], false]);
  world.lacks = null;
  assert.deepEqual([(await uploader.run(true)).ok, world.causes], [true, []]);
});

test('with a clock that is behind, new backups are uploaded all the same, and an incident says it', async () => {
  const { world, take, store, start, pass, subjects } = bench();
  for (let day = 1; day <= 40; day++) store(FOLDERS.source, day * DAY_MS);
  take('shop');
  start();
  await pass(MINUTE_MS);
  assert.deepEqual([subjects().slice(40), world.causes], [['main.fleet', 'shop'], ['offsite-failed']]);
});

test('a machine that backs up beside this one is an incident until it has stopped; the lost one is none', async () => {
  const { world, store, start, pass } = bench();
  store('f/old', -500);
  const uploader = start();
  await pass(MINUTE_MS);
  await uploader.run(false);
  assert.deepEqual(world.causes, []);
  store('f/old', 0);
  await uploader.run(false);
  assert.deepEqual(world.causes, ['offsite-second-machine']);
  await pass(2 * DAY_MS);
  assert.deepEqual(world.causes, []);
});

test('a restore beside this machine is an incident, even before the other one has uploaded anything', async () => {
  const { world, start, pass } = bench();
  world.drill = { target: 'shop', from: 'f/m', to: 'f/new', atMs: new FakeTime().clock.wallMs() };
  start();
  await pass(MINUTE_MS);
  assert.deepEqual(world.causes, ['offsite-second-machine']);
  await pass(2 * DAY_MS);
  assert.deepEqual(world.causes, []);
});

test('I10: an upload that hangs closes no incident, and becomes overdue', async () => {
  const { world, start, pass } = bench();
  world.store = 'hangs';
  start();
  await pass(OVERDUE_MS + 2 * MINUTE_MS);
  assert.deepEqual([world.causes, world.isUnsure], [['offsite-overdue'], true]);
});

test('with restic, services and the fleet go hourly, pruning is daily, and a failed copy is an incident', async () => {
  const schedule = { cron: '0 * * * *', timeZone: 'UTC' };
  const { world, start, pass, subjects } = bench({ ...SETTINGS, format: 'restic', schedule });
  start();
  await pass(0);
  await pass(10 * 60 * MINUTE_MS);
  assert.deepEqual([world.copies, subjects().length, world.prunings, world.causes], [11, 11, 1, []]);
  await pass(DAY_MS);
  assert.equal(world.prunings, 2);

  world.copyFault = refusal('offsite-failed', 'restic failed.');
  await pass(60 * MINUTE_MS);
  assert.deepEqual(world.causes, ['offsite-failed']);
  world.copyFault = null;
  await pass(RETRY_MS.longest);
  assert.deepEqual(world.causes, []);
});

const HOURLY: OffsiteSettings = { ...SETTINGS, format: 'restic', schedule: { cron: '0 * * * *', timeZone: 'UTC' } };

test('with restic, an unchanged fleet is backed up daily, and a changed one with the next copy', async () => {
  const { world, start, pass, subjects } = bench(HOURLY);
  world.isFleetUnchanged = true;
  start();
  await pass(0);
  await pass(DAY_MS + 120 * MINUTE_MS);
  assert.deepEqual([world.copies, subjects().length], [27, 2]);
  world.isFleetUnchanged = false;
  await pass(60 * MINUTE_MS);
  assert.deepEqual([world.copies, subjects().length], [28, 3]);
});

test('while uploads fail, restic prunes hourly, unless the bucket does not answer', async () => {
  const { world, start, pass } = bench(HOURLY);
  world.refuses = 'main.fleet';
  start();
  await pass(150 * MINUTE_MS);
  assert.equal(world.pruningsForRoom, 3);
  world.store = 'away';
  await pass(150 * MINUTE_MS);
  assert.equal(world.pruningsForRoom, 3);
});

test('an unchanged fleet is backed up again once the repository has lost files', async () => {
  const { world, start, pass, subjects } = bench(HOURLY);
  world.isFleetUnchanged = true;
  const uploader = start();
  await pass(MINUTE_MS);
  await uploader.run(true);
  assert.equal(subjects().length, 1);
  world.hasLost = true;
  await uploader.run(true);
  assert.equal(subjects().length, 2);
});

test('a round that may close the incident asks for every service, also in a new daemon', async () => {
  const { world, start, pass } = bench(HOURLY);
  const asksForAll = (): boolean[] => world.copyRounds.splice(0).map((one) => one.failedSinceMs !== undefined);
  const uploader = start();
  await pass(MINUTE_MS);
  world.copyFault = refusal('offsite-failed', 'restic failed.');
  await uploader.run(true);
  world.copyFault = null;
  await pass(MINUTE_MS);
  await uploader.run(false);
  assert.deepEqual(asksForAll(), [false, false, true, false]);

  await uploader.stop();
  world.hasOpenIncident = true;
  start();
  await pass(0);
  assert.deepEqual(asksForAll(), [true]);
});

test('an object of the format age that is cut short is uploaded again', async () => {
  const { world, start, pass } = bench();
  const uploader = start();
  await pass(MINUTE_MS);
  const [whole = assert.fail()] = world.stored;
  world.stored = [{ ...whole, bytes: whole.bytes - 1 }];
  await uploader.run(false);
  assert.deepEqual(world.stored.at(-1), whole);
});

test('a damaged backup is an incident, also for the next daemon, until it is gone', async () => {
  const { world, start, pass } = bench();
  const object = `f/m/shop_1970-01-01T00-00-00.000Z_scheduled.tar.gz.restic-${'a'.repeat(64)}-1.damaged`;
  const damaged = storedAs(object, 1) ?? assert.fail();
  world.stored.push(damaged);
  const uploader = start();
  await pass(MINUTE_MS);
  assert.deepEqual([world.causes, uploader.holds(damaged.name)], [['offsite-damaged'], false]);
  world.stored = world.stored.filter((backup) => backup !== damaged);
  await uploader.run(false);
  assert.deepEqual(world.causes, []);
});
