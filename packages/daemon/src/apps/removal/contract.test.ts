import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { keyOf } from '@idunn/authority';
import { must, removalPortContract, SAMPLE_BUILD, SAMPLE_TARGET } from '@idunn/authority/testing';
import type { StateContract } from '@idunn/config';
import { createUpkeep } from '@idunn/host';
import { digestJson, type RecordValue, randomIds, systemClock, systemTimers } from '@idunn/kernel';
import { createSqliteLease } from '@idunn/stores';
import { pino } from 'pino';
import { openDaemonContext } from '../../core/context.ts';
import { packagesOn } from '../../deploy/registry/packages.ts';
import { createRemoval } from './port.ts';

const lease = createSqliteLease();
after(() => lease.close());

removalPortContract('the daemon’s directories and a SQLite store', async (t) => {
  const top = await mkdtemp(join(tmpdir(), 'idunn-r-'));
  const state = { ...SAMPLE_BUILD.plan.state, root: join(top, 'data') } as StateContract;
  const plan = { ...SAMPLE_BUILD.plan, state };
  const directories = ['state', 'cache', 'runtime', 'logs', 'releases'].map((name) => `${name} = "${top}/${name}"\n`);
  const head = `schema = "idunn.fleet/v1"\nid = "${plan.fleet}"\n[directories]\n`;
  await writeFile(join(top, 'fleet.toml'), head + directories.join(''));
  const { uid, username: name } = userInfo();
  const edges = { clock: systemClock(), timers: systemTimers, ids: randomIds };
  const host = {
    name: 'local',
    account: { root: uid === 0, uid, home: top, environment: {} },
    user: { name, uid },
    ...edges,
  };
  const context = must(await openDaemonContext(top, host, () => pino({ enabled: false })));
  t.after(async () => {
    await context.store.close();
    await rm(top, { recursive: true });
  });

  const digest = digestJson(plan);
  const records = [
    [keyOf('target', plan.target), { ...SAMPLE_TARGET, admitted: { ...SAMPLE_TARGET.admitted, plan: digest } }],
    [keyOf('plan', digest), { schema: 'idunn.plan-record/v1', digest, target: plan.target, plan }],
  ] as const;
  await context.store.commit({
    mutations: records.map(([key, next]) => ({ key, expect: 'absent', next: next as unknown as RecordValue })),
  });
  const logs = join(context.directories.logs, plan.target);
  for (const directory of [state.root, logs]) await mkdir(directory);
  await writeFile(join(logs, 'act-old.log'), 'its last words');
  const workload = { retire: () => assert.fail('no activation waits to be retired') };
  const runner = { endAll: () => assert.fail('no build was left') };
  const traffic = { router: { files: { accessFiles: () => [] } }, settings: { apply: async () => ({ ok: true }) } };
  const drivers = { lease, workload, runner, traffic } as unknown as Parameters<typeof createUpkeep>[1];
  const upkeep = createUpkeep({ ...context, key: context.authority, clock: edges.clock }, drivers);
  return {
    removal: createRemoval(context, { hosts: { on: () => ({ lease, upkeep }) }, packages: packagesOn(context) }),
    lease,
    plan,
    hasFiles: () => existsSync(logs),
  };
});
