import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withSession } from '../mysql/connection.ts';
import { addressOf, startMysql, TESTED_MYSQL } from '../mysql/testing/server.ts';
import { inSession } from '../postgres/connection.ts';
import { noPostgres, startPostgres } from '../postgres/testing/server.ts';
import type { Session } from '../server/session.ts';
import { compareReadings } from './compare.ts';
import { fromStatistics } from './estimates.ts';
import { type COUNTING, countInSession, readingsOf, withLargeCounted } from './server-rows.ts';
import { endFullCountsAtOnce, isSurelySmaller } from './testing/large.ts';

/** Counts now. The result runs statements, and tells whether the table is then surely smaller. */
async function watching(session: Session, kind: keyof typeof COUNTING, table: string) {
  const count = async () => readingsOf('db', await countInSession(session, kind, new AbortController().signal));
  const before = await count();
  return async (statement: string): Promise<boolean> => {
    await session.query(statement);
    return isSurelySmaller(compareReadings(before, await count()).places[0], table);
  };
}

test('a sample of PostgreSQL tells deleted rows from rewritten ones', { skip: noPostgres() }, async (t) => {
  await using server = await startPostgres({ settings: { autovacuum: 'off' } });
  endFullCountsAtOnce(t);
  await inSession(server.url, async (session) => {
    const table = `"it's\\odd"`;
    await session.query(`CREATE TABLE ${table} (id int, body text) PARTITION BY HASH (id)`);
    for (const part of [0, 1])
      await session.query(
        `CREATE TABLE part${part} PARTITION OF ${table} FOR VALUES WITH (MODULUS 2, REMAINDER ${part})`,
      );
    await session.query(`INSERT INTO ${table} SELECT generate_series(1, 100000), repeat('x', 200)`);
    const hasShrunkBy = await watching(session, 'postgres', "it's\\odd");
    assert.equal(await hasShrunkBy(`UPDATE ${table} SET body = repeat('y', 200)`), false);
    assert.equal(await hasShrunkBy(`DELETE FROM ${table} WHERE id > 30000`), true);
  });
});

for (const version of TESTED_MYSQL)
  test(`the statistics of ${version.product} ${version.major} show a dropped partition`, {
    skip: version.skip,
  }, async (t) => {
    const { root } = await startMysql(t, version);
    endFullCountsAtOnce(t);
    await withSession(addressOf(root), async (session) => {
      for (const statement of [
        'CREATE DATABASE shop',
        'USE shop',
        `CREATE TABLE sales (id int) STATS_AUTO_RECALC = 0 PARTITION BY RANGE (id)
          (PARTITION old VALUES LESS THAN (2), PARTITION recent VALUES LESS THAN MAXVALUE)`,
        `INSERT INTO sales VALUES ${'(1), '.repeat(40)} (2)`,
        ...Array.from({ length: 14 }, () => 'INSERT INTO sales SELECT * FROM sales'),
      ])
        await session.query(statement);
      const hasShrunkBy = await watching(session, 'mysql', 'sales');
      assert.equal(await hasShrunkBy('INSERT INTO sales VALUES (2)'), false);
      assert.equal(await hasShrunkBy('ALTER TABLE sales DROP PARTITION old'), true);
    });
  });

test('a table whose first rows took too long, as behind many deleted ones, is still counted or estimated', async () => {
  const unread = ['emptied', 'slow', 'small', 'locked'].map((name) => ({
    place: 'shop',
    name,
    count: null,
    estimate: 0,
  }));
  const fail = (): Promise<never> => Promise.reject(new Error('timeout'));
  const tables = await withLargeCounted(
    unread,
    async ({ name }) => (name === 'emptied' ? 0 : fail()),
    async ({ name }) => (name === 'locked' ? fail() : fromStatistics(name === 'slow' ? 60_000 : 0)),
  );
  const [{ sizes, skipped } = {}] = readingsOf('db', tables);
  assert.deepEqual(sizes, [
    { name: 'emptied', count: 0 },
    { name: 'slow', count: 0, estimate: 60_000, bounds: { least: 10_000, most: 190_000 } },
  ]);
  assert.deepEqual(skipped, ['small', 'locked']);
});
