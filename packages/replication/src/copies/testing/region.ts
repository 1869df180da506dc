import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { after, type TestContext } from 'node:test';
import { given } from '@idunn/kernel/testing';
import type { BlobBucket, Copy, InstallRequest } from '@idunn/region';
import { NO_MINIO, startMinio } from '../../s3/testing/minio.ts';
import { CopyingMachine, type MachineOptions, markOf, RELEASE } from './machine.ts';

const minio = NO_MINIO ? null : await startMinio({ after });
export const needs = { skip: NO_MINIO };
let regions = 0;

export async function region(t: TestContext, options: MachineOptions = {}, wrap = (bucket: BlobBucket) => bucket) {
  const bucket = wrap((await minio?.bucket(`r${++regions}`)) as BlobBucket);
  const work = mkdtempSync('/tmp/copies-');
  const [a, b] = ['a', 'b'].map((name) => new CopyingMachine(join(work, name), bucket, options)) as [
    CopyingMachine,
    CopyingMachine,
  ];
  t.after(async () => {
    await Promise.all([a, b].map(({ copies }) => copies.end(0)));
    rmSync(work, { recursive: true, force: true });
  });
  const keys = async (stamp: number) => given(await bucket.list(`data/shop/${stamp}/db/main/`));
  const fulls = async (stamp: number) => (await keys(stamp)).filter(({ key }) => key.includes('/000000000000-'));
  return { a, b, bucket, work, keys, fulls };
}

export function run(path: string, sql: string): void {
  using database = new DatabaseSync(path, { timeout: 10_000 });
  database.exec(`CREATE TABLE IF NOT EXISTS rows (n); ${sql}`);
}
export const add = (path: string, n: number): void => run(path, `INSERT INTO rows VALUES (${n})`);
export function rowsOf(path: string): readonly unknown[] {
  using database = new DatabaseSync(path, { timeout: 10_000 });
  return database
    .prepare('SELECT n FROM rows')
    .all()
    .map(({ n }) => n);
}

export async function serve(machine: CopyingMachine): Promise<void> {
  add(machine.database, 1);
  given(await machine.copies.writeMark('shop', markOf(1)));
  given(await machine.copies.send('shop', 1, null));
  await machine.copied();
}
export const finish = async ({ copies }: CopyingMachine, stamp = 1): Promise<Copy> =>
  given(await copies.finish('shop', markOf(stamp, 'end'), 60_000));
export const take = (copy: Copy | null, marker: string | null = null): InstallRequest => ({
  stamp: (copy?.stamp ?? 1) + 1,
  copy,
  marker,
  released: marker !== null,
  release: RELEASE,
});
export async function failOver(to: CopyingMachine, stamp = 1): Promise<readonly unknown[]> {
  given(await to.copies.install('shop', take(given(await to.copies.newest('shop', stamp)))));
  return rowsOf(to.database);
}
