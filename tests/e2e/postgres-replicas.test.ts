import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { noPostgres, startPostgres } from '@idunn/stores/testing';
import { Client } from 'pg';
import { makeFleet, type Outcome, refusalOf } from './lib/fleet.ts';
import { addOrders, BREAKING, COMPATIBLE } from './lib/orders.ts';
import { until } from './lib/until.ts';

const NO_STAGES = 'schema = "idunn.policy/v1"\n';
const STAGES = `${NO_STAGES}[rollout]
by = "request"
stages = [{ share = 50, window_ms = 2000 }]
min_requests = 10
[rollout.pass]
success = 0.99
`;

interface Order {
  readonly id: number;
  readonly part: string;
  readonly role: string;
}

/** Places orders until it is stopped. */
function placeOrders(url: string) {
  const [placed, failed]: [number[], string[]] = [[], []];
  const stop = new AbortController();
  const client = async (): Promise<void> => {
    while (!stop.signal.aborted) {
      try {
        const response = await fetch(url, { method: 'POST' });
        if (response.ok) placed.push(((await response.json()) as Order).id);
        else failed.push(await response.text());
      } catch (fault) {
        failed.push(String(fault));
      }
    }
  };
  const clients = Promise.all([client(), client()]);
  return {
    placed,
    failed,
    async stop(): Promise<void> {
      stop.abort();
      await clients;
    },
  };
}

test('replicas, a worker, a job and stages share one PostgreSQL database', { skip: noPostgres() }, async (t) => {
  const fleet = await makeFleet(t);
  const server = await startPostgres();
  t.after(() => server.stop());
  await fleet.daemon();
  const orders = await addOrders(fleet, server.url);
  const [binding, policy] = [
    join(fleet.directory, 'bindings/orders.toml'),
    join(fleet.directory, 'policies/orders.toml'),
  ];
  await mkdir(join(fleet.directory, 'policies'));
  await writeFile(policy, STAGES);
  await writeFile(binding, `replicas = 2\npolicy = "orders"\n${await readFile(binding, 'utf8')}`);

  const get = async <T>(path: string): Promise<T> => (await fetch(orders.url + path)).json() as Promise<T>;
  const rolesOf = async (part: string): Promise<string[]> =>
    (await get<Order[]>('/orders')).filter((one) => one.part === part).map(({ role }) => role);
  const up = async (expected: string): Promise<Outcome> => {
    const { out, err } = await fleet.idunn('up', 'orders', '--json');
    const outcome = JSON.parse(out.trimEnd().split('\n').at(-1) ?? '') as Outcome;
    assert.equal(outcome.outcome, expected, out + err);
    return outcome;
  };
  /** The processes of the replicas, once all serve and none of them is `gone`. */
  const pids = async (gone: readonly number[] = []): Promise<number[]> => {
    const look = async (): Promise<number[]> => {
      const status = await fleet.client.status('orders');
      const one = status.ok ? status.value.targets[0] : undefined;
      const each = one?.health === 'healthy' && one.transaction === null ? (one.replicas?.each ?? []) : [];
      return each.flatMap(({ admitted }) => admitted?.processes[0]?.pid ?? []);
    };
    return until(look, (found) => found.length === 2 && !found.some((pid) => gone.includes(pid)));
  };
  const logins = async (): Promise<string[]> => {
    const urls = new Set<string>();
    await until(
      async () => urls.add((await get<{ url: string }>('/login')).url),
      ({ size }) => size === 2,
    );
    return [...urls];
  };
  const assertLockedOut = async (urls: readonly string[]): Promise<void> => {
    for (const url of urls) await assert.rejects(new Client(url).connect(), { code: /^28/ });
  };

  await up('admitted');
  await pids();
  const first = await logins();
  const load = placeOrders(orders.url);
  try {
    await orders.migrate(COMPATIBLE);
    await up('admitted');
    assert.match((await fleet.idunn('rollout', 'status', 'orders')).out, /promoted/);
    await assertLockedOut(first);

    const [second, running] = [await logins(), await pids()];
    await orders.migrate(BREAKING);
    const refused = refusalOf(await up('aborted'));
    assert.equal(refused?.code, 'rollout-cannot-overlap');
    assert.match(refused.reason, /orders\.note/);
    assert.deepEqual(await pids(), running);

    await writeFile(policy, NO_STAGES);
    await up('admitted');
    await pids(running);
    await assertLockedOut(second);
  } finally {
    await load.stop();
  }
  const stored = new Set((await get<Order[]>('/orders')).map(({ id }) => id));
  assert.deepEqual([load.failed, load.placed.filter((id) => !stored.has(id))], [[], []]);
  t.diagnostic(`${load.placed.length} orders`);

  const job = await fleet.idunn('job', 'run', 'orders', 'nightly');
  assert.equal(job.code, 0, job.out + job.err);
  const workers = await until(
    () => rolesOf('worker'),
    ({ length }) => length >= 3,
  );
  assert.equal(workers.length, 3, 'one worker for each build, not for each replica');
  assert.deepEqual(await rolesOf('job'), workers.slice(-1));

  const [third, killed] = [await logins(), await pids()];
  for (const pid of killed) process.kill(pid, 'SIGKILL');
  await pids(killed);
  const fourth = await logins();
  assert.equal((await fleet.idunn('down', 'orders')).code, 0);
  await assertLockedOut([...third, ...fourth]);
});
