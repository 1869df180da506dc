import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { TargetStatus } from '@idunn/client';
import { fleetProcesses } from '../../scripts/lib/end-fleet.mjs';
import { makeFleet, type Ran } from './lib/fleet.ts';
import { until } from './lib/until.ts';

test('a service and its fleet are taken down and removed', async (t) => {
  const fleet = await makeFleet(t);
  const { work, directory, runtime, client, url } = fleet;
  const binding = join(directory, 'bindings/ghostlight.toml');
  await fleet.daemon();
  assert.equal((await fleet.up('ghostlight')).code, 0);
  const exits = async (code: number, ...words: readonly string[]): Promise<Ran> => {
    const ran = await fleet.idunn(...words);
    assert.equal(ran.code, code, `${words.join(' ')}: ${ran.out}${ran.err}`);
    return ran;
  };
  const seen = async (): Promise<TargetStatus | undefined> => {
    const status = await client.status();
    assert.ok(status.ok);
    return status.value.targets.find(({ target }) => target === 'ghostlight');
  };
  const isIncident = async (): Promise<boolean> => {
    const open = await client.incidents();
    return open.ok && open.value.incidents.some(({ code }) => code === 'binding-missing');
  };

  await t.test('down stops it, the route answers 503, and status says who and why', async () => {
    const pid = (await seen())?.admitted?.processes[0]?.pid;
    assert.ok(pid !== undefined);
    assert.match((await exits(0, 'down', 'ghostlight', '--reason', 'moving racks')).out, /ghostlight is down/);
    assert.ok(!fleetProcesses({ fleet: directory, runtime }).some((one) => one.pid === pid));
    const answer = await fetch(url);
    assert.deepEqual([answer.status, ((await answer.json()) as { code: string }).code], [503, 'route-without-member']);
    assert.match(
      (await exits(0, 'status', 'ghostlight')).out,
      /down {4}by \S+, .*: moving racks; .*idunn up ghostlight/,
    );
    assert.match((await exits(0, 'plan', 'ghostlight')).out, /no difference from the release that served last/);
    assert.match((await exits(3, 'down', 'observer')).err, /observer-needed/);
  });

  await t.test('fleet down ends every process; the target is still down under the next daemon, until up', async () => {
    assert.match((await exits(0, 'fleet', 'down')).out, /was down already[^]*router, daemon have exited/);
    await exits(2, 'fleet', 'remove', '--confirm', 'another');
    assert.deepEqual(fleetProcesses({ fleet: directory, runtime }), []);
    await fleet.daemon();
    const { health, down, lease } = (await seen()) ?? {};
    assert.deepEqual([health, down?.reason, lease?.state], ['down', 'moving racks', 'revoked']);
    assert.equal((await fleet.up('ghostlight')).outcome.outcome, 'admitted');
    assert.equal((await seen())?.down, undefined);
  });

  await t.test('--delete-state is refused for the data that an earlier removal kept, until the next up', async () => {
    const words = ['remove', 'ghostlight', '--confirm', 'ghostlight', '--no-backup'];
    await exits(0, ...words);
    assert.match((await exits(3, ...words, '--delete-state')).err, /removed earlier[^]*idunn up ghostlight/);
    await exits(0, 'up', 'ghostlight');
    await exits(0, ...words, '--delete-state');
    // Nothing is left, so a repeat succeeds.
    await exits(0, ...words, '--delete-state');
    await exits(0, 'up', 'ghostlight');
  });

  await t.test('a binding that vanished is an incident, and its target can still be held', async () => {
    await rename(binding, join(work, 'binding.toml'));
    await until(isIncident, (open) => open);
    await exits(0, 'hold', 'engage', 'ghostlight', '--reason', 'unbound');
    const { hold, admitted } = (await seen()) ?? {};
    assert.deepEqual([hold?.reason, admitted?.processes.length], ['unbound', 1]);
  });

  await t.test('remove changes nothing without the name, or without a word about the backup', async () => {
    assert.match((await exits(2, 'remove', 'ghostlight')).err, /--confirm ghostlight/);
    await exits(2, 'remove', 'ghostlight', '--confirm', 'ghost');
    assert.match((await exits(2, 'remove', 'ghostlight', '--confirm', 'ghostlight', '--delete-state')).err, /--backup/);
    assert.equal((await seen())?.admitted?.processes.length, 1);
  });

  await t.test('remove backs up, deletes the stores and nothing beside them, and can be repeated', async () => {
    const preview = await client.removal('ghostlight', { deleteState: false });
    const root = preview.ok ? preview.value.leaves.find(({ what }) => what === 'state')?.path : undefined;
    assert.ok(root !== undefined);
    const file = join(directory, 'fleet.toml');
    await writeFile(file, (await readFile(file, 'utf8')).replace('all = ["ghostlight"]', ''));
    await writeFile(join(root, 'notes.txt'), 'the operator’s');
    const words = ['remove', 'ghostlight', '--confirm', 'ghostlight', '--delete-state', '--operation-id', 'op-z'];
    const { out } = await exits(0, ...words, '--backup');
    assert.match(out, /backed up[^]*is removed[^]*without its stores\n.*backups\n.*history/);
    assert.deepEqual(await readdir(root), ['notes.txt']);
    assert.equal(await seen(), undefined);
    await until(isIncident, (open) => !open);
    assert.match((await exits(0, ...words)).out, /is removed/);
  });

  await t.test('fleet remove leaves the fleet’s files and the backups, and no process', async () => {
    const { out } = await exits(0, 'fleet', 'remove', '--confirm', fleet.id, '--json');
    const { leaves } = JSON.parse(out) as { leaves: { what: string; path: string }[] };
    assert.deepEqual(
      leaves.map(({ what }) => what),
      ['fleet-files', 'backups'],
      out,
    );
    assert.deepEqual([fleetProcesses({ fleet: directory, runtime }), existsSync(runtime)], [[], false]);
  });
});
