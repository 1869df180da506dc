import { createHash } from 'node:crypto';
import { stat } from 'node:fs/promises';
import type { VerifiedBackup } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { hashFile, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { restoringOnly } from '../backups/stores.ts';

/** Describes a database's dump that Idunn did not write. Returns `null` for any other file. */
export async function readBareDump(
  file: string,
  state: StateContract,
  format: { readonly command: string; readonly open: (file: string) => Promise<object | null> },
): Promise<Outcome<VerifiedBackup> | null> {
  const status = await stat(file).catch(() => null);
  if (status?.isFile() !== true) return null;
  try {
    if ((await format.open(file)) === null) return null;
  } catch (error) {
    // What the system or zlib cannot read may be a backup, and is explained when that is verified.
    if (error instanceof Error && 'code' in error) return null;
    const remedy = `Restore what ${format.command} writes, or unpack or convert the file first.`;
    return refused(refusal('backup-not-accepted', `${file} cannot be read: ${messageOf(error)}.`, { remedy }));
  }
  const hash = await hashFile(file, createHash('sha256'), { followsLink: true });
  const digest = restoringOnly('database', `sha256:${hash.digest('hex')}`);
  return ok({ digest, takenAt: status.mtime.toISOString(), stateSchema: state.schema, epoch: 0 });
}
