import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, readlinkSync, symlinkSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { openRecordStore, ownUser, systemClock, systemTimers } from '@idunn/kernel';
import { ALL_KINDS, makeDirectories, RECORDS } from '../../core/context.ts';
import { openFleet } from '../../core/fleet/fleet-source.ts';
import { put } from '../../testing/package-machines.ts';
import { backUpFleet, stampOfFleet } from './fleet-backup.ts';

/** A fleet with a folder of notes among its bindings. A link in that folder leads to `shared`, outside the fleet. */
async function fleetIn(home: string) {
  const [directory, shared] = [join(home, 'fleet'), join(home, 'shared')];
  const notes = join(directory, 'bindings/notes');
  const account = { root: false, home, environment: { XDG_RUNTIME_DIR: join(home, 'run') } };
  const context = { directory, account, user: ownUser(), clock: systemClock(), timers: systemTimers };
  put(join(directory, 'fleet.toml'), 'schema = "idunn.fleet/v1"\nid = "main"\n');
  put(join(notes, 'read-me.txt'), 'ours');
  put(join(shared, 'v2.txt'), 'theirs');
  symlinkSync(shared, join(notes, 'shared'));
  const { fleet } = must(await openFleet(directory, account)).last;
  must(await makeDirectories(fleet.directories, context.user.uid));
  const records = { file: join(fleet.directories.state, RECORDS), kinds: ALL_KINDS, clock: context.clock };
  await (await openRecordStore(records)).close();
  return {
    notes,
    shared,
    backUp: () => backUpFleet(context, { to: join(home, 'fleet.tar.gz'), reason: null }).catch(String),
    stamp: () => stampOfFleet(fleet, ''),
  };
}

test('a backup changes nothing in a directory to which a link among the bindings leads', async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'idunn-backup-'));
  const { shared, backUp } = await fleetIn(home.path);
  symlinkSync('v2.txt', join(shared, 'current.txt'));

  const backup = await backUp();
  assert.equal(readlinkSync(join(shared, 'current.txt')), 'v2.txt');
  assert.match(JSON.stringify(backup), /"ok":true.*bindings\/notes\/shared is taken as a link/);
});

test('a backup leaves out a directory whose name is not UTF-8, and says so', async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'idunn-backup-'));
  const { notes, backUp } = await fleetIn(home.path);
  mkdirSync(Buffer.concat([Buffer.from(`${notes}/`), Buffer.from('café', 'latin1')]));

  assert.match(JSON.stringify(await backUp()), /"ok":true.*bindings\/notes\/caf/);
});

test('the stamp of a fleet changes with a linked file, but not with the content of a linked directory', async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'idunn-backup-'));
  const { notes, shared, stamp } = await fleetIn(home.path);
  put(join(shared, 'linked.txt'), 'before');
  symlinkSync(join(shared, 'linked.txt'), join(notes, 'linked.txt'));
  utimesSync(shared, 0, 0);
  const first = await stamp();

  put(join(shared, 'v2.txt'), 'theirs, and longer');
  put(join(shared, 'v3.txt'), 'a new file');
  assert.equal(await stamp(), first);
  put(join(shared, 'linked.txt'), 'afterwards');
  assert.notEqual(await stamp(), first);
});
