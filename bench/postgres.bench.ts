import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { inSession, libpqVariables } from '@idunn/stores';
import { noPostgres, startPostgres } from '@idunn/stores/testing';
import { withScope } from '../proofs/lib/stage.ts';
import { type Fleet, makeFleet, type Scope } from '../tests/e2e/lib/fleet.ts';
import { addOrders } from '../tests/e2e/lib/orders.ts';
import { type Benchmark, type Figure, type Outcome, type Run, timed } from './lib/benchmark.ts';

export const benchmark: Benchmark = {
  about: 'deployments with a PostgreSQL database of 1 MB to 1 GB, beside pg_dump; needs 8 GB of disk',
  onRequest: true,
  prepare: () => noPostgres() || undefined,
  run: (run) => withScope((scope) => measure(scope, run)),
};

/** About 1 MB with its index. Half of each note is random. */
const GROW = `INSERT INTO orders (part, note) SELECT 'web', repeat(md5(random()::text) || md5(random()::text), 2)
  FROM generate_series(1, 5000); SELECT pg_total_relation_size('orders')::float8 / 1e6 AS megabytes`;

async function measure(scope: Scope, { quick, note }: Run): Promise<Outcome> {
  const [sizes, rounds] = quick ? [[1, 25], 1] : [[1, 100, 1_000], 3];
  const server = await startPostgres({ settings: { fsync: 'on' } });
  scope.after(() => server.stop());
  const fleet = await makeFleet(scope);
  await fleet.daemon();
  const orders = await addOrders(fleet, server.url);
  await deploy(fleet);
  const url = server.url.replace(/[^/]+$/, 'orders');
  const pgDump = (...argv: string[]) =>
    promisify(execFile)(join(server.bin, 'pg_dump'), argv, { env: libpqVariables(url) });
  const figures: Figure[] = [];
  for (const size of sizes) {
    await grow(server.superuserUrl.replace(/[^/]+$/, 'orders'), size);
    const dumps = await timed(rounds, () => pgDump('-Fc', '-f', join(fleet.work, 'plain.dump')));
    figures.push({ name: 'time', of: 'pg_dump', unit: 'ms', size, samples: dumps });
    for (const migrates of [false, true]) {
      const of = migrates ? 'up, with a migration' : 'up, nothing to migrate';
      const samples: number[] = [];
      for (let round = 0; round < rounds; round++) {
        const name = `added_${size}_${round}`;
        await (migrates
          ? orders.migrate(`ALTER TABLE orders ADD ${name} text`)
          : fleet.commit({ 'orders/version': name }));
        const { tookMs, migration } = await deploy(fleet);
        note(`${size} MB, ${of}: ${Math.round(tookMs)} ms, of which the copy ${migration?.database?.copyMs} ms`);
        assert.equal(typeof migration?.backup === 'string', migrates, 'only a migration takes a backup');
        if (migrates) assert.deepEqual(migration?.database?.leftOut, [], 'a migration is rehearsed on all rows');
        samples.push(tookMs);
      }
      const ratios = samples.map((tookMs, round) => tookMs / (dumps[round] ?? Number.NaN));
      figures.push(
        { name: 'time', of, unit: 'ms', size, samples },
        { name: 'time ÷ pg_dump', of, unit: 'ratio', size, samples: ratios },
      );
    }
  }
  return {
    figures,
    axis: 'megabytes',
    versions: { PostgreSQL: /\d[\d.]+/.exec((await pgDump('--version')).stdout)?.[0] ?? 'unknown' },
    conditions: ['The size is that of the table with its index. Every migration was rehearsed on all rows.'],
  };
}

const grow = (url: string, megabytes: number): Promise<void> =>
  inSession(url, async (session) => {
    let size = 0;
    while (size < megabytes) size = (await session.query<{ megabytes: number }>(GROW))[0]?.megabytes ?? assert.fail();
    // Otherwise the server would do this work during a measurement.
    for (const statement of ['VACUUM ANALYZE', 'CHECKPOINT']) await session.query(statement);
  });

async function deploy(fleet: Fleet) {
  const beganMs = performance.now();
  const { outcome } = await fleet.up('orders');
  assert.equal(outcome.outcome, 'admitted', JSON.stringify(outcome));
  return { tookMs: performance.now() - beganMs, migration: outcome.migration };
}
