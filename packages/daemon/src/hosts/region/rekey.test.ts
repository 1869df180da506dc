import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { createPackages, readRegionKey } from '@idunn/replication/packages';
import { options, refusalOf, region, SECRETS } from '../../testing/package-region.ts';

test('a new key reaches every member, one that lost its key too, and none that left', options, async (t) => {
  const { machines, web1, web2, release } = await region(t);
  const gone = await machines.add('gone');
  machines.members = machines.members.map((one) => (one.name === 'gone' ? { ...one, wanted: 'left' } : one));
  rmSync(join(web2.context.directories.state, 'keys', 'region'));
  assert.equal(refusalOf(await web2.packages.install('shop', release)).code, 'region-key-unusable');
  assert.deepEqual(must(await web2.packages.rekey()).members, ['web1', 'web2']);
  for (const { packages } of [web1, web2, gone]) await packages.refresh();
  const [one, two, old] = await Promise.all(
    [web1, web2, gone].map(async ({ context }) => must(await readRegionKey(context.directories.state))),
  );
  assert.deepEqual([one, old], [two, machines.key]);
  assert.notEqual(one, old);
  must(await web2.packages.install('shop', release));
  assert.deepEqual(await web2.secrets(), SECRETS);
  assert.deepEqual(
    gone.packages.troubles().map(({ code }) => code),
    ['region-key-unusable'],
  );
});

test('a member that missed the key of a forgotten member is told how to get it', options, async (t) => {
  const { machines, web1, web2, release } = await region(t);
  must(await (await machines.add('gone')).packages.rekey());
  await web1.packages.refresh();
  machines.members = machines.members.filter(({ name }) => name !== 'gone');
  await web2.packages.refresh();
  assert.match(
    refusalOf(await web2.packages.install('shop', release)).remedy,
    /rekey on a member without this problem/,
  );
  must(await web1.packages.rekey());
  await web2.packages.refresh();
  must(await web2.packages.install('shop', release));
  assert.deepEqual(await web2.secrets(), SECRETS);
});

test('the routers are told of a new key once, when every member has had time to read it', options, async (t) => {
  const { web1 } = await region(t);
  const { context } = web1.options;
  let aheadMs = 0;
  const clock = { ...context.machine.clock, wallMs: () => Date.now() + aheadMs };
  const packages = createPackages({ ...web1.options, context: { ...context, machine: { ...context.machine, clock } } });
  const told: string[] = [];
  packages.onRekey((key) => told.push(key));
  await packages.start();
  await packages.stop();
  const { routersFromMs } = must(await packages.rekey());
  assert.equal(told.length, 0);
  aheadMs = routersFromMs - Date.now();
  await packages.refresh();
  await packages.refresh();
  assert.deepEqual(told, [must(await readRegionKey(context.directories.state))]);
});
