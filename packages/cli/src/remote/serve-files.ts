// The bridge's end of `files.ts`. Each transfer has a private directory below the fleet's cache.
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdir, mkdtemp, readdir, stat } from 'node:fs/promises';
import type { ServerHttp2Stream } from 'node:http2';
import { join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { type Answer, answered, declined } from '@idunn/client';
import { freeBytesAt } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { bytes } from '../render/format.ts';

/** A restore may still read its upload after the command has ended, so leftovers are deleted only a day later. */
const KEPT_MS = 86_400_000;
/** An upload leaves this much of the disk to the services. */
const RESERVE_BYTES = 256 * 1024 ** 2;

/** `POST` makes a directory with room for `bytes`. `DELETE` takes its `path`, `PUT` and `GET` that of a file in it. */
export async function serveFiles(
  { cache, nowMs }: { readonly cache: string; readonly nowMs: number },
  { method, query }: { readonly method: string; readonly query: URLSearchParams },
  stream: ServerHttp2Stream,
): Promise<void> {
  const transfers = join(cache, 'transfers');
  const file = resolve(query.get('path') ?? '');
  if (method !== 'POST' && !file.startsWith(`${transfers}/`)) return void stream.end();
  if (method === 'GET') return pipeline(createReadStream(file), stream);
  const act = async (): Promise<Answer<string>> => {
    if (method === 'POST') return makeDirectory(transfers, Number(query.get('bytes')), nowMs);
    if (method === 'DELETE') await removeTree(file);
    else await pipeline(stream.iterator({ destroyOnReturn: false }), createWriteStream(file, { mode: 0o600 }));
    return answered(file);
  };
  const answer = await act().catch(({ message }: Error) =>
    declined('files-unusable', `on the server: ${message}`, 'Free some space there, and run the command again.'),
  );
  stream.end(JSON.stringify(answer));
}

async function makeDirectory(transfers: string, neededBytes: number, nowMs: number): Promise<Answer<string>> {
  await mkdir(transfers, { recursive: true, mode: 0o700 });
  for (const name of await readdir(transfers)) {
    const old = join(transfers, name);
    if ((await stat(old)).mtimeMs < nowMs - KEPT_MS) await removeTree(old);
  }
  const freeBytes = await freeBytesAt(transfers);
  if (neededBytes > 0 && freeBytes < neededBytes + RESERVE_BYTES) {
    throw new Error(`${transfers} has ${bytes(freeBytes)} free, too little for ${bytes(neededBytes)}`);
  }
  return answered(await mkdtemp(join(transfers, 'transfer-')));
}
