import { createHash } from 'node:crypto';
import { lstat, readdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { CopyContext } from '@idunn/kernel/helper';
import { OWN_FILES } from '@idunn/kernel/state-files';
import type { Plan } from '@idunn/release';
import { stateOf } from '../backups/restore.ts';
import { makeCopy } from '../copy/make-copy.ts';

export interface FilesCopy {
  readonly bytes: number;
  /** The check of its SQLite databases gave no warning. */
  readonly wasSound: boolean;
}

/** Copies the stores that a service has beside its PostgreSQL database, if any. */
export async function copyFiles(plan: Plan, copy: string, context: CopyContext): Promise<Outcome<FilesCopy>> {
  const state = stateOf(plan);
  const limitBytes = plan.rehearsal?.copyLimitBytes ?? 0;
  const copied = await makeCopy({ state, launch: plan.launch, limitBytes, isKept: true }, copy, context);
  const named = `The files of ${plan.target}`;
  switch (copied.kind) {
    case 'copied':
      return ok({ bytes: copied.bytes, wasSound: (copied.warnings ?? []).length === 0 });
    case 'too-large':
      return refused(
        refusal('rehearsal-too-large', `${named} have ${copied.bytes} bytes or more; a copy may have ${limitBytes}.`),
      );
    case 'no-space':
      return refused(
        refusal('rehearsal-no-space', `${named} have ${copied.bytes} bytes, more than is free in ${dirname(copy)}.`),
      );
    case 'denied':
    case 'failed':
      return refused(refusal('rehearsal-failed', `${named} could not be copied: ${copied.because}.`));
  }
}

/** A digest that changes when a file below `root` is written, added or removed. It reads no content. */
export async function fingerprintOf(root: string): Promise<string> {
  const hash = createHash('sha256');
  // Names are bytes, because a file's need not be UTF-8.
  const visit = async (directory: Buffer): Promise<void> => {
    for (const name of (await readdir(directory, 'buffer')).toSorted((a, b) => a.compare(b))) {
      const [path, text] = [Buffer.concat([directory, Buffer.from('/'), name]), name.toString()];
      const status = await lstat(path, { bigint: true });
      // A mere reader of a SQLite database creates these.
      const isSideFile = text.endsWith('-shm') || (text.endsWith('-wal') && status.size === 0n);
      if (isSideFile || text.startsWith(OWN_FILES)) continue;
      hash.update(path);
      if (status.isDirectory()) await visit(path);
      else hash.update(`\0${status.ino} ${status.size} ${status.mtimeNs}\0`);
    }
  };
  await visit(Buffer.from(root));
  return hash.digest('hex');
}
