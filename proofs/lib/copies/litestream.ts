import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { promisify } from 'node:util';
import { until } from '@idunn/kernel/testing';
import { LITESTREAM } from '@idunn/replication/testing';
import { Load } from './load.ts';

const SYNC_TRIES = 10;

/**
 * How Litestream's copy of the same load, into a directory, ends. `wrong`: it said that all was copied, and the copy
 * lacks an acknowledged row or cannot be read. `stuck`: it reports an error again and again. `guarded`: its own
 * checkpoints are off, and a read transaction keeps the log from ending.
 */
export async function tryLitestream(
  home: string,
  guarded: boolean,
  forMs: number,
): Promise<'whole' | 'wrong' | 'stuck'> {
  mkdirSync(home);
  const load = new Load(join(home, 'app.db'));
  const [socket, replica, settings, copy] = ['s', 'replica', 'settings', 'copy.db'].map((name) => join(home, name)) as [
    string,
    string,
    string,
    string,
  ];
  using guard = guarded ? new DatabaseSync(load.path, { timeout: 30_000 }) : null;
  guard?.exec("INSERT INTO last VALUES ('guard'); BEGIN; PRAGMA schema_version");
  const off = { 'checkpoint-interval': '0s', 'truncate-page-n': 0, 'min-checkpoint-page-count': 2_000_000_000 };
  const database = {
    path: load.path,
    'monitor-interval': '100ms',
    ...(guarded ? off : {}),
    replica: { type: 'file', path: replica, 'sync-interval': '100ms' },
  };
  writeFileSync(settings, JSON.stringify({ socket: { enabled: true, path: socket }, dbs: [database] }));
  const env = { HOME: home };
  const succeeds = (...words: string[]): Promise<boolean> =>
    promisify(execFile)(LITESTREAM, words, { env }).then(
      () => true,
      () => false,
    );
  const syncs = (): Promise<boolean> => succeeds('sync', '-wait', '-socket', socket, load.path);
  const child = spawn(LITESTREAM, ['replicate', '-config', settings], { env, stdio: 'ignore' });
  const exited = once(child, 'exit');
  try {
    await until('Litestream has begun', syncs);
    await load.run(forMs);
    for (let tries = 1; !(await syncs()); tries++) if (tries === SYNC_TRIES) return 'stuck';
    if (!(await succeeds('restore', '-o', copy, `file://${replica}`))) return 'wrong';
    try {
      return load.missingIn(copy, Number.POSITIVE_INFINITY) > 0 ? 'wrong' : 'whole';
    } catch {
      return 'wrong';
    }
  } finally {
    child.kill('SIGKILL');
    await exited;
  }
}
