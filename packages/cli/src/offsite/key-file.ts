// The secret age key is created and read where the command runs. The daemon gets only its public half.
import { readFile, realpath, writeFile } from 'node:fs/promises';
import { dirname, sep } from 'node:path';
import { type Answer, answered } from '@idunn/client';
import { recoveryKeyText } from '@idunn/client/words';
import { shellLine } from '@idunn/install/shell';
import { decline } from '@idunn/install/system';
import { decodeText, syncToDisk } from '@idunn/kernel';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';

export interface AgeKeys {
  readonly keys: readonly string[];
  readonly recipients: readonly string[];
}

/** Refuses a key file inside these directories. The fleet's backup includes them, and no backup may hold the key. */
export async function checkKeyPlace(file: string, directories: readonly string[]): Promise<Answer<null>> {
  const real = (path: string): Promise<string> => realpath(path).catch(() => path);
  const place = `${await real(dirname(file))}${sep}`;
  for (const directory of directories) {
    if (!place.startsWith(`${await real(directory)}${sep}`)) continue;
    const reason = `The key file lies in ${directory}, so every backup of the fleet would hold the secret key.`;
    return decline('offsite-key-unusable', reason, { remedy: 'Name a file outside that directory with --key.' });
  }
  return answered(null);
}

/** Reads a file in the format of `age-keygen`. A refusal never includes any of its content. */
export async function readKeyFile(file: string): Promise<Answer<AgeKeys>> {
  const unusable = (because: string): Answer<never> => decline('offsite-key-unusable', `The key file ${because}.`);
  // A refusal also omits the file's name, which may be the key itself by mistake.
  const bytes = await readFile(file).catch((error: NodeJS.ErrnoException) => error.code ?? 'unknown');
  if (typeof bytes === 'string') return unusable(bytes === 'ENOENT' ? 'does not exist' : `cannot be read: ${bytes}`);
  if (/^(?:age-encryption\.org|-----BEGIN AGE)/.test(bytes.toString('latin1'))) {
    return unusable('is itself encrypted; open it with age --decrypt first');
  }
  const decoded = decodeText(bytes);
  const keys = ('text' in decoded ? decoded.text : '').match(/AGE-SECRET-KEY-[A-Z0-9-]+/g);
  if (keys === null) return unusable('has no line that begins with AGE-SECRET-KEY-');
  try {
    return answered({ keys, recipients: await Promise.all(keys.map((key) => identityToRecipient(key))) });
  } catch {
    return unusable('holds a key that is cut off or mistyped');
  }
}

/** Writes a new key durably, with a comment on the restore command. If the file exists, reads it instead. */
export async function makeKeyFile(file: string, bucket: string): Promise<Answer<AgeKeys>> {
  if (file.includes('AGE-SECRET-KEY-')) return decline('offsite-key-unusable', '--key takes a file, not the key.');
  const key = await generateX25519Identity();
  const restore = shellLine(['idunn', 'offsite', 'restore', bucket, '--key', 'THIS-FILE']);
  const text = recoveryKeyText(restore, await identityToRecipient(key), key);
  try {
    await writeFile(file, text, { flag: 'wx', mode: 0o600, flush: true });
    await syncToDisk(dirname(file));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const remedy = 'Name a file in a directory that you can write with --key.';
    if (code !== 'EEXIST') return decline('files-unusable', `${file} cannot be written: ${code}.`, { remedy });
  }
  return readKeyFile(file);
}
