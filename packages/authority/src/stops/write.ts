import { constants } from 'node:fs';
import { lstat, mkdir, open, rename, unlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { type Outcome, ok, refusal, refused, syncToDisk } from '@idunn/kernel';
import { readStop, type StopFile } from './read.ts';
import { encodeStop, type StopRecord } from './record.ts';

export interface StopChange {
  readonly state: StopRecord['state'];
  readonly by: string;
  readonly reason: string;
  /** ISO 8601. */
  readonly since: string;
  /** An unused id for the temporary file that is written first. */
  readonly freshId: string;
}

/**
 * Engages or clears a freeze or hold. The new record replaces the whole file, even an unreadable one. The directory
 * must exist, and its write permission decides who can set it. Writes nothing if the record would not count as its
 * owner's. After `stop-not-written` the earlier record is in effect. After `stop-not-durable` the new one is, at least
 * until a power loss.
 */
export async function writeStop(about: StopFile, change: StopChange): Promise<Outcome<StopRecord>> {
  const { file, kind, target, ownerUid } = about;
  const uid = process.geteuid?.();
  if (uid !== ownerUid) {
    const reason = `${file} is for uid ${ownerUid} to write, and this is uid ${uid}; nothing was changed`;
    return refused(refusal('stop-not-written', reason, { remedy: AS_ITS_OWNER }));
  }
  const there = await lstat(file).catch(() => null);
  if (there?.isDirectory() === true) {
    const remedy = `Move the directory ${file} away, and run the command again; it holds until then.`;
    return refused(refusal('stop-not-written', `${file} is a directory`, { remedy }));
  }
  const before = await readStop(about);
  const { freshId, ...words } = change;
  const sequence = before.kind === 'seen' ? before.value.record.sequence + 1 : 1;
  const record: StopRecord = { schema: `idunn.${kind}/v1`, target, ...words, sequence };
  const draft = join(dirname(file), `.${basename(file)}.${freshId}`);
  try {
    await place(draft, encodeStop(record));
    await rename(draft, file);
  } catch (error) {
    await unlink(draft).catch(() => undefined);
    return refused(refusal('stop-not-written', `${file}: ${(error as Error).message}`));
  }
  try {
    await syncToDisk(dirname(file));
    return ok(record);
  } catch (error) {
    // The file is in place, so any reader finds it now (F28).
    return refused(refusal('stop-not-durable', `${file} is written: ${(error as Error).message}`));
  }
}

const AS_ITS_OWNER =
  'Run the command as that user: a record from any other user counts as unreadable, and so as engaged.';

/**
 * Creates the directory for a fleet's own stops. Anything else at that path is left in place, and counts as an engaged
 * stop.
 */
export async function makeStopDirectory(directory: string): Promise<Outcome<'there'>> {
  try {
    await mkdir(directory, { recursive: true, mode: 0o700 });
    return ok('there');
  } catch (error) {
    const remedy = `Move away what lies in the place of ${directory}, or correct its permissions; it holds until then.`;
    return refused(refusal('stop-not-written', `${directory}: ${(error as Error).message}`, { remedy }));
  }
}

async function place(file: string, bytes: Buffer): Promise<void> {
  const handle = await open(file, constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL, 0o644);
  try {
    // Override the umask, because a daemon that runs as another user must read the file.
    await handle.chmod(0o644);
    await handle.writeFile(bytes);
    await handle.sync();
  } finally {
    await handle.close();
  }
}
