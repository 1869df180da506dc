import assert from 'node:assert/strict';
import { existsSync, mkdtempDisposableSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { keyOf } from '@idunn/authority';
import { must } from '@idunn/authority/testing';
import { openRecordStore, ownUser, systemClock, systemTimers } from '@idunn/kernel';
import { releaseDirectory } from '@idunn/release';
import { DOMAIN_KEY, readDomain } from '../../access/page/domain-record.ts';
import { PROVIDER_KEY } from '../../access/page/record.ts';
import { putAccount } from '../../access/page/roster.ts';
import { ALL_KINDS, makeDirectories, RECORDS } from '../../core/context.ts';
import { openFleet } from '../../core/fleet/fleet-source.ts';
import { makeRoomToStart } from '../../core/full-disk.ts';
import { readRecord } from '../../core/records.ts';
import { bindingFor, put } from '../../testing/package-machines.ts';
import { checkFleet } from '../records-tool/records.ts';
import { backUpFleet } from './fleet-backup.ts';
import { restoreFleet } from './fleet-restore.ts';

const golden = (kind: string) =>
  JSON.parse(readFileSync(new URL(`../../../../authority/golden/${kind}-v1.json`, import.meta.url), 'utf8')).value;

test('a backup from before the region brings back no unclaimed service, batch or session', async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'idunn-restore-'));
  const directory = join(home.path, 'fleet');
  const account = { root: false, home: home.path, environment: { XDG_RUNTIME_DIR: join(home.path, 'run') } };
  const context = { directory, account, user: ownUser(), clock: systemClock(), timers: systemTimers };
  const binding = join(directory, 'bindings', 'app.toml');
  const regional = bindingFor(directory).replace('target = "shop"', 'target = "app"');
  const local = regional.replace('[region]', '');
  put(join(directory, 'fleet.toml'), 'schema = "idunn.fleet/v1"\nid = "main"\n');
  put(binding, local);
  const { directories } = must(await openFleet(directory, account)).last.fleet;
  must(await makeDirectories(directories, context.user.uid));
  const store = await openRecordStore({
    file: join(directories.state, RECORDS),
    kinds: ALL_KINDS,
    clock: context.clock,
  });
  const { incarnation, plan, release } = golden('target').admitted;
  const keys = [keyOf('target', 'app'), keyOf('incarnation', incarnation), keyOf('plan', plan)];
  const batch = keyOf('batch', golden('batch').id);
  keys.push(batch);
  await store.commit({ mutations: keys.map((key) => ({ key, expect: 'any', next: golden(key.kind) })) });
  const remote = { ...golden('target'), target: 'far', machine: 'raven', state: { id: 'state-1' } };
  await store.commit({ mutations: [{ key: keyOf('target', 'far'), expect: 'any', next: remote }] });
  const [session, person, domain, provider, bound] = ['session', 'person', 'domain', 'provider', 'account'].map(
    (kind) => JSON.parse(readFileSync(new URL(`../../../golden/page-${kind}-v1.json`, import.meta.url), 'utf8')),
  );
  const invited = { space: 'journal', kind: 'page-person', id: person.id } as const;
  await store.commit({ mutations: [{ key: invited, expect: 'any', next: person }] });
  await store.commit({ mutations: [{ key: DOMAIN_KEY, expect: 'any', next: domain }] });
  const linked = putAccount(bound);
  await store.commit({ mutations: [{ key: PROVIDER_KEY, expect: 'any', next: provider }, linked] });
  const login = { space: 'journal', kind: 'page-session', id: session.id } as const;
  await store.commit({ mutations: [{ key: login, expect: 'any', next: session }] });
  await store.close();
  put(join(releaseDirectory(directories.releases, release), 'release.json'), '{}');
  const file = join(home.path, 'fleet.tar.gz');
  await makeRoomToStart(directories.state);
  must(await backUpFleet(context, { to: file, reason: null }));
  assert.ok(readFileSync(file).length < 1_048_576, 'the backup leaves out the reserve');

  const key = join(directories.state, 'keys', 'region');
  put(key, 'the region’s key');
  put(binding, regional);
  const order = { file, confirm: 'main', reason: null };
  const restored = await restoreFleet(context, order);
  assert.match(restored.ok ? 'restored' : restored.refusal.reason, /would start app without a claim/);
  assert.ok(existsSync(key));
  put(binding, local);
  assert.equal(must(await restoreFleet(context, order)).resumes, true);
  const back = await openRecordStore({
    file: join(directories.state, RECORDS),
    kinds: ALL_KINDS,
    clock: context.clock,
  });
  const batches = await back.list(batch.space, batch.kind, { limit: 1 });
  const sessions = await back.list(login.space, login.kind, { limit: 1 });
  await back.close();
  assert.deepEqual([batches, sessions], [[], []]);

  // On a new machine the target still expects a state, though its record had no id for it.
  rmSync(releaseDirectory(directories.releases, release), { recursive: true });
  assert.equal(must(await restoreFleet(context, order)).resumes, false);
  const anew = await openRecordStore({
    file: join(directories.state, RECORDS),
    kinds: ALL_KINDS,
    clock: context.clock,
  });
  const target = await readRecord(anew, 'target', 'app');
  const far = await readRecord(anew, 'target', 'far');
  const dashboard = [(await anew.get(invited))?.value, await readDomain(anew)];
  const sso = [(await anew.get(PROVIDER_KEY))?.value, (await anew.get(linked.key))?.value];
  await anew.close();
  assert.deepEqual(sso, [{ ...provider, paused: true }, bound]);
  assert.deepEqual(dashboard, [{ ...person, passkeys: [], invitation: null }, domain]);
  assert.deepEqual([far?.admitted, far?.machine, far?.state], [null, 'raven', remote.state]);
  assert.deepEqual([target?.admitted, target?.state], [null, {}]);

  put(binding, `node = "raven"\n${local}`);
  assert.equal(must(await restoreFleet(context, order)).targets[0]?.machine, 'raven');
});

test('a check names the targets that a version without agents would take for its own', async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'idunn-check-'));
  const directory = join(home.path, 'fleet');
  const account = { root: false, home: home.path, environment: { XDG_RUNTIME_DIR: join(home.path, 'run') } };
  const context = { directory, account, user: ownUser(), clock: systemClock(), timers: systemTimers };
  put(join(directory, 'fleet.toml'), 'schema = "idunn.fleet/v1"\nid = "main"\n');
  const { directories } = must(await openFleet(directory, account)).last.fleet;
  must(await makeDirectories(directories, context.user.uid));
  const store = await openRecordStore({
    file: join(directories.state, RECORDS),
    kinds: ALL_KINDS,
    clock: context.clock,
  });
  const raven = JSON.parse(readFileSync(new URL('../../../golden/machine-v1.json', import.meta.url), 'utf8'));
  const records = [
    { key: { space: 'catalogue', kind: 'machine', id: 'raven' } as const, next: raven },
    { key: keyOf('target', 'app'), next: { ...golden('target'), machine: 'raven' } },
    { key: keyOf('target', 'old'), next: { ...golden('target'), target: 'old', machine: 'renamed' } },
  ];
  await store.commit({ mutations: records.map((one) => ({ ...one, expect: 'any' })) });
  await store.close();
  assert.deepEqual(must(await checkFleet(context)).elsewhere, ['app']);
});
