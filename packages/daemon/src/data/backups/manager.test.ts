import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import type { MachinePorts, MigrationGrant, MigrationPort, TransactionView } from '@idunn/authority';
import type { Plan } from '@idunn/config';
import { type HistoryDraft, ok } from '@idunn/kernel';
import { type BackupFile, type BackupManifest, fileNameOf } from '@idunn/stores';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { withBackupSettings } from './engine-ports.ts';
import { BackupKeeper, IDUNN } from './manager.ts';

const location = { target: 'app' };
const host = { backups: { remove: async (_target: string, file: string) => rmSync(file) } };
const drivers = { hosts: { on: () => host } } as unknown as Drivers;
const fleet = { last: { fleet: { id: 'here', bindings: new Map() } } };

const machines = { entry: () => null };

test('F13: retention deletes only scheduled backups of this fleet that have the name it gave them', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-k-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const backup = (day: number, more: Partial<BackupManifest> = {}, name?: string): BackupFile => {
    const about = { fleet: 'here', target: 'app', kind: 'scheduled', takenAt: `2026-01-0${day}T00:00:00.000Z` };
    const manifest = { ...about, ...more } as BackupManifest;
    const file = join(directory, name ?? fileNameOf(manifest));
    writeFileSync(file, '');
    return { file, bytes: 0, manifest };
  };
  const newest = backup(9);
  const others = [backup(5, { kind: 'manual' }), backup(4, { fleet: 'there' }), backup(3, {}, 'app_keep-me.tar.gz')];
  const kept = [newest, backup(8), ...others];
  const context = {
    fleet,
    store: { get: async () => null, commit: async () => {} },
    machines,
    machine: { clock: { wallMs: () => 0 } },
  };
  const keeper = new BackupKeeper(context as unknown as DaemonContext, drivers);
  t.mock.method(keeper, 'list', async () =>
    ok({ backups: [...kept, backup(2), backup(1)], unreadable: [], directory }),
  );
  await keeper.prune('app', { location, schedule: null, keep: 2 }, newest.file);
  assert.deepEqual(readdirSync(directory).toSorted(), kept.map(({ file }) => basename(file)).toSorted());
  const doubtful = [9, 8, 7].map((day) => backup(day, { warnings: ['app.db seems to be encrypted'] }));
  const backups = [...doubtful, backup(6, { losses: [{ kind: 'damaged', text: '' }] }), backup(2), backup(1)];
  t.mock.method(keeper, 'list', async () => ok({ backups, unreadable: [], directory }));
  await keeper.prune('app', { location, schedule: null, keep: 2 }, newest.file);
  const left = backups.map(({ file }) => existsSync(file));
  assert.deepEqual(left, [true, true, false, false, true, false], 'the last one without a finding stays');
});

test('a cut that opens while a backup looks at its state stops that backup', async (t) => {
  let record = {};
  const context = {
    fleet,
    store: { get: async () => ({ value: record }) },
    machines,
    machine: { clock: { wallMs: () => 0 } },
  };
  const whyStateGone = async () => {
    record = { cut: { whole: false, backup: '/b/1' } };
    return null;
  };
  const keeper = new BackupKeeper(context as unknown as DaemonContext, drivers, { whyStateGone });
  t.mock.method(keeper, 'servedPlan', async () => ({ source: {}, state: {} }) as Plan);
  const settings = { location, schedule: null, keep: 2 };
  const taken = await keeper.take({ target: 'app', kind: 'scheduled', by: IDUNN }, t.signal, settings);
  assert.match(taken.ok ? '' : taken.refusal.reason, /half migrated/);
});

test('later deployments never displace the backup from before a failed or a breaking migration', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-k-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const backups = ['third', 'second', 'first', 'break'].map((name) => {
    writeFileSync(join(directory, name), '');
    return { file: join(directory, name), bytes: 0, manifest: { target: 'app', kind: 'deployment' } } as BackupFile;
  });
  const beforeBreak = { backup: join(directory, 'break') };
  const cut = { whole: false, backup: join(directory, 'first') };
  const context = {
    fleet,
    store: { get: async () => ({ value: { cut, beforeBreak } }), commit: async () => {} },
    machines,
    machine: { clock: { wallMs: () => 0 } },
  };
  const keeper = new BackupKeeper(context as unknown as DaemonContext, drivers);
  t.mock.method(keeper, 'scheduled', async () => backups);
  t.mock.method(keeper, 'settingsOf', () => ({ location, schedule: null, keep: 1 }));
  t.mock.method(keeper, 'servedPlan', async () => null);
  const grant = { plan: { target: 'app' }, keepsSchema: true } as MigrationGrant;
  await keeper.pruneAfter(grant, { file: join(directory, 'third'), digest: '' });
  assert.deepEqual(readdirSync(directory).toSorted(), ['break', 'first', 'third']);
});

test('I6: the backup of a deployment is recorded once, before the engine hears of it', async (t) => {
  const history: HistoryDraft[] = [];
  const store = {
    get: async () => null,
    history: async () => history.toReversed(),
    commit: async (batch: { history: HistoryDraft[] }) => history.push(...batch.history),
  };
  const context = { fleet, store, machine: { clock: { wallMs: () => 0 } } } as unknown as DaemonContext;
  const migration = { backUp: async ({ id }: MigrationGrant) => ok({ file: id, digest: '' }) };
  const recorded: unknown[] = [];
  // Each round is a new daemon. The second one repeats the call of the first.
  for (const id of ['first', 'first', 'second']) {
    const keeper = new BackupKeeper(context, drivers);
    const added = withBackupSettings({ migration } as unknown as MachinePorts, context, keeper);
    const port: MigrationPort = Object.create(null, added).migration;
    await port.backUp({ id, plan: { target: 'app', source: {} }, keepsSchema: false } as MigrationGrant, t.signal);
    recorded.push(history.map(({ body }) => Object(body).file).join());
  }
  assert.deepEqual(recorded, ['first', 'first', 'first,second']);
});

test('the backup from before a version that never reached the data is deleted, and no other', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-k-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const at = (day: number): string => `2026-01-0${day}T00:00:00.000Z`;
  const backups = [7, 4, 1].map((day) => {
    writeFileSync(join(directory, `${day}`), '');
    return { file: join(directory, `${day}`), bytes: 0, manifest: { takenAt: at(day) } } as BackupFile;
  });
  const store = { get: async () => null, commit: async () => {} };
  const context = { fleet, store, machines, machine: { clock: { wallMs: () => 0 } } };
  const keeper = new BackupKeeper(context as unknown as DaemonContext, drivers);
  t.mock.method(keeper, 'scheduled', async () => backups);
  async function leftAfter(...names: string[]): Promise<string[]> {
    const phases = names.map((phase) => ({ phase, at: at(3) }));
    await keeper.deleteUnused('app', { phases } as unknown as TransactionView, at(5));
    return readdirSync(directory).toSorted();
  }
  assert.deepEqual(await leftAfter('sealed', 'expected-published'), ['1', '4', '7']);
  assert.deepEqual(await leftAfter('planned', 'sealed'), ['1', '7']);
});
