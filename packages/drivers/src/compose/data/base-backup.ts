// Lets a running PostgreSQL copy itself. The result is a data directory that recovers at its first start.
import { mkdirSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { dirname, join } from 'node:path';
import type { Outcome } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { pinDirectory } from '@idunn/kernel/state-files';
import { tarEntries } from '@idunn/release/tar';
import { isInside } from '@idunn/stores';
import { applyMetadata, type BlockWatch, metadataOf } from '@idunn/stores/exact';
import { z } from 'zod';
import { type Call, call, readJson } from '../../runtime/containers/http.ts';
import { type Freezable, processesOf } from './freezer.ts';

const COMMAND = ['pg_basebackup', '--pgdata=-', '--format=tar', '--wal-method=fetch', '--checkpoint=fast', '-w'];
const [HEADER_BYTES, STDOUT] = [8, 1];
/** How many characters are kept from the end of the server's error output. */
const ERROR_LIMIT = 300;
const inspected = z.object({ Config: z.object({ Env: z.array(z.string()).nullish(), User: z.string().nullish() }) });

export interface BaseBackupOrders extends BlockWatch {
  readonly socket: string;
  readonly containers: readonly Freezable[];
  readonly from: string;
  readonly to: string;
  /** The server's data directory, relative to both `from` and `to`. */
  readonly path: string;
}

/** Replaces the copy of the server's data directory. Throws with the reason if the server cannot do it. */
export async function takeBaseBackup(orders: BaseBackupOrders): Promise<void> {
  const { socket, containers, path } = orders;
  using live = pinDirectory(orders.from, path);
  using above = pinDirectory(orders.to, dirname(path));
  const worksIn = (pid: number): boolean => {
    const directory = statSync(`/proc/${pid}/cwd`, { throwIfNoEntry: false });
    return directory?.ino === live?.status.ino && directory?.dev === live?.status.dev;
  };
  const server = containers.find((one) => processesOf(one).some(worksIn));
  if (live === null || above === null || server === undefined) throw new Error('no container runs it');
  const ask = async <T>(request: Call, schema: z.ZodType<T>): Promise<T> =>
    orThrow(await readJson({ socket }, request, schema));
  const { Env, User: own } = (await ask({ method: 'GET', path: `/containers/${server.id}/json` }, inspected)).Config;
  const { uid, gid } = live.status;
  // If root owns the directory, use the container's user: PostgreSQL never runs as root, and a preview must not gain
  // root this way.
  const User = uid === 0 ? (own ?? '') : `${uid}:${gid}`;
  const body = { Cmd: COMMAND, User, Env: loginOf(Env ?? []), AttachStdout: true, AttachStderr: true };
  const { Id } = await ask(
    { method: 'POST', path: `/containers/${server.id}/exec`, body },
    z.object({ Id: z.string() }),
  );
  const copy = join(orders.to, path);
  const errors = { text: '' };
  // This call has no timeout, because a checkpoint may print nothing for long. The limit on the whole copy applies.
  const start: Call = { method: 'POST', path: `/exec/${Id}/start`, body: {}, signal: new AbortController().signal };
  const read = await call(socket, start, (answer) => unpack(outputOf(answer, errors), copy, live.status, orders));
  const { ExitCode } = await ask(
    { method: 'GET', path: `/exec/${Id}/json` },
    z.object({ ExitCode: z.int().nullable() }),
  );
  if (ExitCode !== 0 && errors.text !== '') throw new Error(errors.text.trim().replaceAll(/\s+/g, ' '));
  if (ExitCode !== 0) throw new Error(`pg_basebackup ended with the code ${ExitCode}`);
  orThrow(read);
  applyMetadata(Buffer.from(copy), metadataOf(Buffer.from(`${live.path}/.`), live.status));
}

export function orThrow<T>(outcome: Outcome<T>): T {
  if (!outcome.ok) throw new Error(outcome.refusal.reason);
  return outcome.value;
}

/** The login variables for the official images' superuser. By default, those images trust local connections. */
export function loginOf(environment: readonly string[]): readonly string[] {
  const valueOf = (name: string): string | undefined =>
    environment.find((line) => line.startsWith(`${name}=`))?.slice(name.length + 1);
  const password = valueOf('POSTGRES_PASSWORD');
  return [`PGUSER=${valueOf('POSTGRES_USER') || 'postgres'}`, ...(password ? [`PGPASSWORD=${password}`] : [])];
}

/** Unlike `readFrames`, this reads no faster than its consumer, and keeps the two streams apart. */
async function* outputOf(answer: IncomingMessage, errors: { text: string }): AsyncGenerator<Uint8Array> {
  let held = Buffer.alloc(0);
  for await (const chunk of answer) {
    held = Buffer.concat([held, chunk]);
    while (held.length >= HEADER_BYTES && held.length >= HEADER_BYTES + held.readUInt32BE(4)) {
      const frame = held.subarray(HEADER_BYTES, HEADER_BYTES + held.readUInt32BE(4));
      if (held[0] === STDOUT) yield frame;
      else errors.text = (errors.text + frame.toString()).slice(-ERROR_LIMIT);
      held = held.subarray(HEADER_BYTES + frame.length);
    }
  }
}

/**
 * Unpacks the base backup. The archive comes from a container, so it may hold only files and directories, and nothing
 * outside `copy`.
 */
async function unpack(
  archive: AsyncIterable<Uint8Array>,
  copy: string,
  { uid, gid }: { readonly uid: number; readonly gid: number },
  watch: BlockWatch,
): Promise<void> {
  let isEmptied = false;
  for await (const entry of tarEntries(archive)) {
    const { name, type, mode, mtime } = entry.header;
    const path = name.replace(/^\.\//, '').replace(/\/$/, '');
    if (!isInside(path) || (type !== 'file' && type !== 'directory')) throw new Error(`it sent the ${type} ${name}`);
    // Delete the earlier copy only once data arrives. If the server refuses, the frozen pass still needs that copy.
    if (!isEmptied) await removeTree(copy).then(() => mkdirSync(copy, { mode: 0o700 }));
    isEmptied = true;
    if (type === 'directory') mkdirSync(join(copy, path), { recursive: true, mode: 0o700 });
    else {
      await using file = await open(join(copy, path), 'w', 0o600);
      for await (const chunk of entry as AsyncIterable<Uint8Array>) {
        watch.onChunk(chunk.length, chunk.length);
        await file.writeFile(chunk);
      }
    }
    const metadata = { uid, gid, mode: mode & 0o777, mtimeMs: mtime.getTime(), attributes: new Map() };
    applyMetadata(Buffer.from(join(copy, path)), metadata);
  }
  if (!isEmptied) throw new Error('it sent nothing');
}
