import { access, constants } from 'node:fs/promises';
import { join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { isErrno, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { LinkedOptions } from '../exact/unpack.ts';
import { type BackupFile, bytesOf } from './directory.ts';
import { runArchiver } from './run-archiver.ts';
import type { Scratch } from './scratch.ts';

export interface VerifyRequest extends LinkedOptions {
  readonly id: string;
  readonly file: string;
  readonly state: StateContract;
  /** The backup may be of this other service. */
  readonly fromService?: string | undefined;
}

/** Where a verified backup is unpacked, until its scratch directory is removed. */
export const unpackedIn = (scratch: Scratch, id: string): string => join(scratch.pathOf(id), 'state');

/** Unpacks a backup away from the state and checks all of it. A refusal leaves nothing behind. */
export async function verifyBackup(
  scratch: Scratch,
  { id, file, state, fromService, linked, accept }: VerifyRequest,
  signal: AbortSignal,
): Promise<Outcome<BackupFile>> {
  const bytes = await sizeOf(file);
  if (!bytes.ok) return bytes;
  await scratch.begin(id);
  const orders = { kind: 'unpack', file, to: unpackedIn(scratch, id), state, fromService, linked, accept } as const;
  const unpacked = await runArchiver(orders, scratch.contextOf(id, signal));
  if (unpacked.ok) return ok({ file, bytes: bytes.value, manifest: unpacked.value });
  await scratch.end(id);
  return unpacked;
}

async function sizeOf(file: string): Promise<Outcome<number>> {
  const unreadable = (because: string): Outcome<never> =>
    refused(refusal('backup-unreadable', `${file} cannot be read: ${because}.`));
  try {
    await access(file, constants.R_OK);
    return ok(await bytesOf(file));
  } catch (error) {
    return unreadable(isErrno(error, 'ENOENT') ? 'it does not exist' : messageOf(error));
  }
}
