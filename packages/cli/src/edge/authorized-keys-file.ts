import { mkdir, readFile, realpath, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { exists } from '@idunn/install/system';
import { type Outcome, ok, refusal, refused, replaceFile } from '@idunn/kernel';

/** A missing file counts as empty. */
export const readAuthorizedKeys = async (file: string): Promise<string> =>
  (await exists(file)) ? readFile(file, 'utf8') : '';

/** Replaces the file atomically, because it also holds the operator's own login key. Returns its new text. */
export async function changeAuthorizedKeys(
  path: string,
  uid: number,
  change: (text: string) => Outcome<string>,
): Promise<Outcome<string>> {
  const file = await realpath(path).catch(() => path);
  const before = await readAuthorizedKeys(file);
  const after = change(before);
  if (!after.ok || after.value === before) return after;
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  // Refuse another user's file. Its replacement would be private to us, so sshd could not read it as that user.
  if ((await stat((await exists(file)) ? file : dirname(file))).uid !== uid) {
    const remedy = 'Run the command as that user, or add --print and edit the file yourself.';
    return refused(refusal('files-unusable', `${file} belongs to another user.`, { remedy }));
  }
  const written = await replaceFile(file, after.value);
  return written.kind === 'durable' ? ok(after.value) : refused(refusal('files-unusable', written.because));
}

/** The argv that starts this command without a PATH. For an installed package it stays the same across upgrades. */
export async function ownProgram(): Promise<readonly string[]> {
  const script = await realpath(process.argv[1] ?? '');
  const installed = script.replace(/\/dist\/idunn\.js$/, '/bin/idunn');
  return installed !== script && (await exists(installed)) ? [installed] : [process.execPath, script];
}
