// A backup on its way to or from a browser. It always travels as one ordinary archive.
import { rename, unlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freeBytesAt, isErrno, messageOf, type Outcome, ok, refusal, refused, syncToDisk } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import type { InBackground } from '@idunn/system';
import { isDirectory } from '@idunn/system/files';
import { type BackupFile, uploadedNameOf } from './directory.ts';
import type { BackupDriver } from './driver.ts';
import type { UploadFacts } from './repack.ts';
import { runArchiver } from './run-archiver.ts';

const MIB = 1_024 ** 2;
/** What an upload leaves free for the services. */
const SPARE_BYTES = 512 * MIB;
const NEW_FILE = { flag: 'wx', mode: 0o600 } as const;

interface TransferDeps {
  readonly driver: Pick<BackupDriver, 'scratch' | 'inTurn' | 'check'>;
  readonly inBackground: InBackground;
}

export interface BackupUploadOrder extends UploadFacts {
  readonly id: string;
  /** The size that the sender has announced. */
  readonly bytes: number;
}

/** The bytes of a backup. One in parts is first joined into a temporary file. */
export async function* readAsOneFile(
  { driver, inBackground }: TransferDeps,
  id: string,
  from: string,
): AsyncGenerator<Uint8Array> {
  if (!isDirectory(from)) return yield* fileChunks(from);
  const { scratch } = driver;
  try {
    const file = join(await driver.inTurn(id, () => scratch.begin(id)), 'joined');
    await writeFile(file, '', NEW_FILE);
    const joined = await inBackground('backup', new AbortController().signal, (stop) =>
      runArchiver({ kind: 'repack', from, file }, scratch.contextOf(id, stop)),
    );
    if (!joined.ok) throw new Error(joined.refusal.reason);
    yield* fileChunks(file);
  } finally {
    await scratch.end(id);
  }
}

/** Adds a file to a service's backups, once it has passed the checks of a restore. A refusal leaves nothing behind. */
export async function keepUploadedBackup(
  { driver, inBackground }: TransferDeps,
  { id, directory, bytes, ...upload }: BackupUploadOrder & { readonly directory: string },
  content: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<Outcome<BackupFile>> {
  const { scratch } = driver;
  const received = join(scratch.pathOf(id), 'received');
  const draft = join(directory, `.${id}.partial`);
  async function verify(stop: AbortSignal): Promise<Outcome<BackupFile>> {
    const orders = { kind: 'repack', from: received, file: draft, upload } as const;
    const packed = await runArchiver(orders, scratch.contextOf(id, stop));
    await unlink(received);
    return packed.ok ? driver.check({ id: `${id}-check`, file: draft, state: upload.state }, stop) : packed;
  }
  try {
    const top = await driver.inTurn(id, () => scratch.begin(id, draft));
    await writeFile(draft, '', NEW_FILE);
    await requireRoom(top, 2 * bytes);
    await requireRoom(directory, bytes);
    await writeFile(received, whileRoomIn(top, content), NEW_FILE);
    const verified = await inBackground('verification', signal, verify, { directories: [directory] });
    if (!verified.ok) return verified;
    await requireRoom(directory, 0);
    const file = join(directory, uploadedNameOf(verified.value.manifest));
    await rename(draft, file);
    await syncToDisk(directory);
    return ok({ ...verified.value, file });
  } catch (error) {
    const reason = `The upload was not kept: ${messageOf(error)}.`;
    return isErrno(error, 'ENOSPC', 'EDQUOT')
      ? refused(
          refusal('backup-no-space', reason, {
            remedy: 'Free some disk space, and upload the file again. idunn doctor --disk shows what can be freed.',
          }),
        )
      : refused(refusal('backup-failed', reason, { remedy: 'Remove the cause, and upload the file again.' }));
  } finally {
    await scratch.end(id);
  }
}

/** The services and other uploads may take the room that there was at the start. */
async function* whileRoomIn(directory: string, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    await requireRoom(directory, chunk.length);
    yield chunk;
  }
}

async function requireRoom(directory: string, bytes: number): Promise<void> {
  const freeBytes = await freeBytesAt(directory);
  const needed = Math.ceil((bytes + SPARE_BYTES) / MIB);
  const free = Math.floor(freeBytes / MIB);
  if (needed <= free) return;
  throw Object.assign(new Error(`it needs ${needed} MiB of free disk space, and there are ${free}`), {
    code: 'ENOSPC',
  });
}
