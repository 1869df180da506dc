import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { systemClock, systemTimers, type Timers } from '@idunn/kernel';
import { until } from '@idunn/kernel/testing';
import { type CutOrder, LOG_LIMIT_BYTES } from './protocol.ts';
import { WalReader } from './wal-reader.ts';

const SPOOL_LIMIT_BYTES = 100_000;

function run(path: string, sql: string): void {
  using database = new DatabaseSync(path, { timeout: 10_000 });
  database.exec(`CREATE TABLE IF NOT EXISTS rows (n); ${sql}`);
}

/** A WAL reader whose long waits end only when the test lets the time pass. Its first copy is at position 1. */
async function opened(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'guard-'));
  const place = { root, path: 'shop.db', directory: join(root, 'own') };
  const path = join(root, place.path);
  const due = new Set<() => void>();
  const timers: Timers = {
    ...systemTimers,
    after: (ms, act) => (ms < 1_000 ? systemTimers.after(ms, act) : (due.add(act), () => void due.delete(act))),
  };
  let nowMs = 0;
  const pass = (): void => {
    nowMs += 60_000;
    const acts = [...due];
    due.clear();
    for (const act of acts) act();
  };
  const walReader = new WalReader(place, { ...systemClock(), monotonicMs: () => nowMs }, timers, SPOOL_LIMIT_BYTES);
  t.after(() => walReader.release(false).then(() => rmSync(root, { recursive: true })));
  const order = (stored: number): CutOrder => {
    return { ...place, stamp: 1, source: null, stored, highest: stored, mayTidy: true, logLimitBytes: LOG_LIMIT_BYTES };
  };
  const waiting = async (stored: number) => {
    const answer = await walReader.cut(order(stored));
    return answer.kind === 'cut' ? answer.waiting : null;
  };
  const inTime = (what: string, holds: () => boolean) => until(what, () => (pass(), holds()), 20_000);
  run(path, 'INSERT INTO rows VALUES (1)');
  assert.deepEqual(await waiting(0), [{ from: 0, to: 1 }]);
  return {
    root,
    path,
    walReader,
    order,
    waiting,
    pass,
    inTime,
    spool: () => readdirSync(join(place.directory, 'spool')),
  };
}

test('cuts that take longer than an answer may still reach the daemon', async (t) => {
  const { path, walReader, order, pass } = await opened(t);
  run(path, 'INSERT INTO rows VALUES (2)');
  const first = walReader.cut(order(1));
  pass();
  assert.equal((await first).kind, 'at-work');
  const second = await walReader.cut(order(1));
  assert.deepEqual(second.kind === 'cut' && [second.isEarlier, second.waiting], [true, [{ from: 1, to: 2 }]]);
});

test('changes that outgrow the database give way to one full copy, and the log is let go', async (t) => {
  const { path, waiting, inTime, spool } = await opened(t);
  run(path, 'INSERT INTO rows VALUES (0)');
  for (let times = 0; times < 4; times++) {
    run(path, 'UPDATE rows SET n = randomblob(30000)');
    await waiting(0);
  }
  await inTime('only the full piece waits', () => spool().length === 1);
  run(path, 'INSERT INTO rows VALUES (2)');
  await inTime('the log can end', () => {
    using database = new DatabaseSync(path, { timeout: 1 });
    return database.prepare('PRAGMA wal_checkpoint(TRUNCATE)').get()?.['busy'] === 0;
  });
  assert.deepEqual([await waiting(0), spool().length], [[{ from: 0, to: 6 }], 1]);
});

test('the file of a quiet database holds all its rows, and one that is overwritten is copied anew', async (t) => {
  const { root, path, waiting, inTime } = await opened(t);
  const other = join(root, 'other.db');
  const rowsOf = (file: string): number => {
    using database = new DatabaseSync(file);
    return database.prepare('SELECT n FROM rows').all().length;
  };
  run(path, 'INSERT INTO rows VALUES (2)');
  // Another process copies: closing a descriptor here would drop the WAL reader's locks.
  await inTime('the file alone has the row', () => (execFileSync('cp', [path, other]), rowsOf(other) === 2));
  await waiting(2);
  run(other, 'INSERT INTO rows VALUES (randomblob(30000))');
  execFileSync('cp', [other, path]);
  assert.deepEqual([await waiting(2), rowsOf(path)], [[{ from: 0, to: 3 }], 3]);
});
