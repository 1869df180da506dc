import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readlinkSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { openRecordStore, ownUser, systemClock, systemTimers } from '@idunn/kernel';
import { ALL_KINDS, makeDirectories, RECORDS } from '../../core/context.ts';
import { openFleet } from '../../core/fleet/fleet-source.ts';
import { put } from '../../testing/package-machines.ts';
import { backUpFleet, stampOfFleet } from './fleet-backup.ts';

test('a backup changes nothing in a directory to which a link among the bindings leads', async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'idunn-backup-'));
  const [directory, shared] = [join(home.path, 'fleet'), join(home.path, 'shared')];
  const account = { root: false, home: home.path, environment: { XDG_RUNTIME_DIR: join(home.path, 'run') } };
  const context = { directory, account, user: ownUser(), clock: systemClock(), timers: systemTimers };
  put(join(directory, 'fleet.toml'), 'schema = "idunn.fleet/v1"\nid = "main"\n');
  put(join(directory, 'bindings/notes/read-me.txt'), 'ours');
  put(join(shared, 'v2.txt'), 'theirs');
  symlinkSync('v2.txt', join(shared, 'current.txt'));
  symlinkSync(shared, join(directory, 'bindings/notes/shared'));
  const { directories } = must(await openFleet(directory, account)).last.fleet;
  must(await makeDirectories(directories, context.user.uid));
  const records = { file: join(directories.state, RECORDS), kinds: ALL_KINDS, clock: context.clock };
  await (await openRecordStore(records)).close();

  const backup = await backUpFleet(context, { to: join(home.path, 'fleet.tar.gz'), reason: null }).catch(String);
  assert.equal(readlinkSync(join(shared, 'current.txt')), 'v2.txt');
  assert.match(JSON.stringify(backup), /"ok":true.*bindings\/notes\/shared is taken as a link/);
});

test('the stamp of a fleet changes with a linked binding, but not with the files of a linked directory', async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'idunn-backup-'));
  const [directory, shared] = [join(home.path, 'fleet'), join(home.path, 'shared')];
  const account = { root: false, home: home.path, environment: { XDG_RUNTIME_DIR: join(home.path, 'run') } };
  put(join(directory, 'fleet.toml'), 'schema = "idunn.fleet/v1"\nid = "main"\n');
  put(join(directory, 'bindings/notes/read-me.txt'), 'ours');
  put(join(shared, 'log.txt'), 'one line');
  put(join(shared, 'linked.txt'), 'before');
  symlinkSync(shared, join(directory, 'bindings/notes/shared'));
  symlinkSync(join(shared, 'linked.txt'), join(directory, 'bindings/notes/linked.txt'));
  const { fleet } = must(await openFleet(directory, account)).last;
  const stamp = () => stampOfFleet(fleet, '');
  const first = await stamp();

  put(join(shared, 'log.txt'), 'one line, and another');
  assert.equal(await stamp(), first);
  put(join(shared, 'linked.txt'), 'afterwards');
  assert.notEqual(await stamp(), first);
});
