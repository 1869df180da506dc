import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noPostgres, startPostgres } from '@idunn/stores/testing';
import { type Job, sweep } from './lib/cancel-sweep.ts';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { jobsOf } from './lib/long-jobs.ts';
import { addOrders } from './lib/orders.ts';
import { preloadProbe } from './lib/probed.ts';

const probe = preloadProbe();

const WITH_POSTGRES = { skip: needsGroups || noPostgres() };
test('cancelled jobs of a database server leave nothing behind in the daemon', WITH_POSTGRES, async (t) => {
  await using server = await startPostgres();
  const fleet = await makeFleet(t);
  const daemon = await probe(fleet, await fleet.daemon());
  await addOrders(fleet, server.url);
  assert.equal((await fleet.up('orders')).code, 0);
  const jobs = jobsOf(fleet, 'orders');
  const cancel = (name: string, job: Job) => t.test(name, (inner) => sweep(inner, [daemon], job));

  await cancel('a backup', jobs.backup);
  await cancel('the trial of a backup', jobs.backupTrial);
  await cancel('a restore', await jobs.restore());
});
