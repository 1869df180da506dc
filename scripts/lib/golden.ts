// What the scripts that write golden files share.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { must, mustSee } from '@idunn/authority/testing';
import { createBucket } from '@idunn/replication/s3';
import type { Minio } from '../../tests/e2e/lib/minio.ts';
import type { Server } from '../../tests/e2e/lib/server.ts';

export const COMMIT = 'git -c user.name=ada -c user.email=ada@example.org commit -q --allow-empty';

/** Followed by two paths, this copies a SQLite database that is in use. */
export const COPY_DATABASE =
  "python3 -c 'import sqlite3, sys; sqlite3.connect(sys.argv[1]).backup(sqlite3.connect(sys.argv[2]))'";

export function write(host: Server, path: string, text: string): void {
  mkdirSync(dirname(host.path(path)), { recursive: true });
  writeFileSync(host.path(path), text);
}

/** Creates a package's golden folder for this commit. */
export function goldenFolder(room: string): string {
  const release = execFileSync('git', ['rev-parse', '--short=8', 'HEAD'], { encoding: 'utf8' }).trim();
  const folder = join(import.meta.dirname, '../../packages', room, 'golden', release);
  mkdirSync(folder, { recursive: true });
  return folder;
}

/** Copies every file of the host's /root/kept into a package's golden folder. */
export function keep(host: Server, room: string): string {
  const folder = goldenFolder(room);
  for (const name of readdirSync(host.path('/root/kept'))) {
    writeFileSync(join(folder, name), readFileSync(host.path(`/root/kept/${name}`)));
  }
  return folder;
}

/** Writes the objects of the bucket into one file, except those of more than `mostBytes`. */
export async function keepBucket({ settings }: Minio, file: string, mostBytes = Infinity): Promise<void> {
  const bucket = must(await createBucket(settings));
  const objects = [];
  for (const listed of mustSee(await bucket.list(''))) {
    const bytes = await buffer(mustSee(await bucket.download(listed.key)));
    if (bytes.length <= mostBytes) objects.push({ ...listed, base64: bytes.toString('base64') });
  }
  bucket.close();
  writeFileSync(file, gzipSync(JSON.stringify(objects)));
}
