import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { constants, gunzipSync } from 'node:zlib';
import type { VerifiedBackup } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { StateContract } from '@idunn/release';
import { restoringOnly } from './stores.ts';

const HEAD_BYTES = 4_096;
const CUSTOM = 'PGDMP';
/** The start of SQL, of the tar format, and of a custom dump that was packed again. */
const OTHER_FORMATS = /^(?:\s*(?:--|SET |CREATE |BEGIN|\\restrict )|toc\.dat\0|PGDMP)/;

/** Describes a file that `pg_dump -Fc` wrote, and refuses its other formats. Returns `null` for any other file. */
export async function readBareDump(file: string, state: StateContract): Promise<Outcome<VerifiedBackup> | null> {
  const status = await stat(file).catch(() => null);
  if (status?.isFile() !== true) return null;
  const head = await buffer(createReadStream(file, { end: HEAD_BYTES })).catch(() => Buffer.alloc(0));
  if (!head.toString('latin1').startsWith(CUSTOM)) return whyOtherFormat(file, unzipped(head).toString('latin1'));
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(file)) hash.update(chunk as Buffer);
  const digest = restoringOnly('database', `sha256:${hash.digest('hex')}`);
  return ok({ digest, takenAt: status.mtime.toISOString(), stateSchema: state.schema, epoch: 0 });
}

function whyOtherFormat(file: string, head: string): Outcome<never> | null {
  if (!OTHER_FORMATS.test(head)) return null;
  const [what, remedy] = head.startsWith(CUSTOM)
    ? ['a gzipped dump', 'Unpack it with gunzip, and restore that file.']
    : [
        head.startsWith('toc.dat') ? 'a dump in the tar format' : 'plain SQL',
        'Dump the database again with pg_dump -Fc -f app.dump DATABASE_URL, and restore that file.',
      ];
  return refused(
    refusal('backup-not-accepted', `${file} is ${what}; Idunn loads what pg_dump -Fc writes.`, { remedy }),
  );
}

function unzipped(head: Buffer): Buffer {
  try {
    return gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH });
  } catch {
    return head;
  }
}
