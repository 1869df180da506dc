import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Job, sweep } from './lib/cancel-sweep.ts';
import { fleetWithAgent } from './lib/granting-agent.ts';
import { fillState, jobsOf, rebind, STORE, withPushes } from './lib/long-jobs.ts';
import { preloadProbe } from './lib/probed.ts';
import { IS_ROOT } from './lib/users.ts';

const probe = preloadProbe();

test('cancelled jobs leave nothing behind in an agent', { skip: !IS_ROOT }, async (t) => {
  const { fleet, daemon, agent, owner, grant } = await fleetWithAgent(t);
  const root = join(fleet.work, 'echo');
  await mkdir(root);
  owner.places.push(root);
  await grant('uploads', 'backups', 'restore');
  await fleet.edit('deployment/echo.toml', (text) => text + STORE);
  await rebind(fleet, (text) => `${withPushes(text)}\n[state]\nroot = "${root}"\n`);
  const [processes, jobs] = [
    [await probe(fleet, Number(agent.pid)), await probe(fleet, daemon)] as const,
    jobsOf(fleet),
  ];
  const cancel = (name: string, job: Job) => t.test(name, (inner) => sweep(inner, processes, job));
  await jobs.pushedDeployment.prepare();
  await jobs.pushedDeployment.run(t.signal);
  await fillState(root);

  await cancel('an upload, its build and its deployment', jobs.pushedDeployment);
  await cancel('a backup', jobs.backup);
  await cancel('a restore', await jobs.restore());
});
