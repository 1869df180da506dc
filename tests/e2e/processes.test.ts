import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { addWebWorker, judgeWork, WEB, WORKER_FILE, workerText } from '../../proofs/lib/web-worker.ts';
import { makeFleet, refusalOf } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { until } from './lib/until.ts';

test('web and worker as one target', { skip: needsGroups }, async (t) => {
  const { target } = WEB;
  const fleet = await makeFleet(t);
  let daemon = await fleet.daemon();
  const { database } = await addWebWorker(fleet, Number(new URL(fleet.url).port) + 20, 1_000);
  const look = async () => {
    const status = await fleet.client.status();
    const { admitted, health } =
      (status.ok && status.value.targets.find((one) => one.target === target)) || assert.fail();
    return {
      health,
      activation: admitted?.activation,
      web: admitted?.processes[0]?.pid,
      worker: admitted?.companions?.[0],
    };
  };
  const running = (restarts: number) =>
    until(look, ({ worker }) => worker?.state === 'running' && worker.restarts === restarts);

  await t.test('plan and status show the worker, which has a log of its own and is verified', async () => {
    assert.match((await fleet.idunn('plan', target)).out, /process +worker: .* runs worker\.mjs/);
    assert.equal((await fleet.up(target)).outcome.outcome, 'admitted');
    const { worker, activation } = await look();
    assert.match((await fleet.idunn('status', target)).out, new RegExp(`process worker running, pid ${worker?.pid}`));
    const log = join(fleet.work, 'logs', target, `${activation}@worker.log`);
    await until(
      () => readFileSync(log, 'utf8'),
      (text) => text === 'worker 1 works\n',
    );
    const verified = await fleet.idunn('verify', target);
    assert.equal(verified.code, 0, verified.out);
    assert.match(verified.out, /process worker/);
  });

  await t.test('I6, I9: the next daemon adopts the worker, and restarts it alone when it dies', async () => {
    const before = await look();
    process.kill(daemon, 'SIGKILL');
    await until(
      () => existsSync(`/proc/${daemon}/fd/0`),
      (lives) => !lives,
    );
    daemon = await fleet.daemon();
    assert.deepEqual((await look()).worker, before.worker);
    process.kill(before.worker?.pid ?? assert.fail(), 'SIGKILL');
    const after = await running(1);
    assert.deepEqual([after.web, after.activation], [before.web, before.activation]);
    assert.match((await fleet.idunn('history', target)).out, /worker/);
  });

  await t.test('I7: a worker that cannot start fails the rehearsal, and nothing is touched', async () => {
    const before = await look();
    await fleet.commit({ [WORKER_FILE]: workerText(2, "throw new Error('no queue');") });
    const refusal = refusalOf((await fleet.up(target)).outcome);
    assert.equal(refusal.code, 'rehearsal-failed');
    assert.match(JSON.stringify(refusal), /its process worker ended with 1.*no queue/);
    const after = await look();
    assert.deepEqual([after.web, after.worker], [before.web, before.worker]);
  });

  await t.test('a worker that fails only after the grant rolls the build back, with its last lines', async () => {
    await fleet.edit(`deployment/${target}.toml`, (text) => `${text}rehearse = false\n`);
    const { outcome } = await fleet.up(target);
    assert.deepEqual([outcome.outcome, refusalOf(outcome).code], ['rolled-back', 'process-exited']);
    assert.match(JSON.stringify(outcome.refusal), /worker exited with code 1.*no queue/);
    await running(0);
    const work = await until(
      () => judgeWork(database, []),
      ({ workers }) => workers === 3,
    );
    assert.deepEqual([work.generations, work.interleaved], [1, 0]);
  });

  await t.test('down ends the worker too, and leaves none of its records', async () => {
    const { worker } = await look();
    assert.equal((await fleet.idunn('down', target)).code, 0);
    assert.equal(existsSync(`/proc/${worker?.pid}/fd/0`), false);
    const kept = readdirSync(join(fleet.runtime, 'own'), { recursive: true, encoding: 'utf8' });
    assert.deepEqual(
      kept.filter((name) => /joined|companions/.test(name)),
      [],
    );
  });
});
