import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { decodeText, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { PathTrust } from '@idunn/kernel/ownership';

export interface SecretKind<T> {
  /** The name in error messages, such as `secret`. */
  readonly name: string;
  readonly limitBytes: number;
  /** Parses the file's text, given without its final newline. `not` describes the expected format. */
  readonly read: (text: string) => { readonly value: T } | { readonly not: string };
}

/**
 * Reads a file that only the daemon's user or root owns and can read, and that is not a symlink. A refusal names the
 * file, but never its content (F30).
 */
export async function readSecretFile<T>(
  file: string,
  uid: number,
  { name, limitBytes, read }: SecretKind<T>,
): Promise<Outcome<T>> {
  const unusable = (because: string): Outcome<never> =>
    refused(refusal('notifier-secret-unusable', `The ${name} file ${file} ${because}.`));
  const untrusted = await new PathTrust(uid).check(file);
  try {
    const handle = await open(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      const about = await handle.stat();
      if (!about.isFile()) return unusable('is not a regular file');
      if (about.uid !== uid && about.uid !== 0) return unusable(`belongs to uid ${about.uid}`);
      if ((about.mode & 0o077) !== 0) return unusable(`can be read by others: its mode is ${modeOf(about.mode)}`);
      if (untrusted !== null) return unusable(`could be replaced by another user: ${untrusted.because}`);
      if (about.size > limitBytes) return unusable(`has more than ${limitBytes} bytes`);
      const decoded = decodeText(await handle.readFile());
      if ('fault' in decoded) return unusable('is not UTF-8 text');
      const found = read(decoded.text.trim());
      return 'value' in found ? ok(found.value) : unusable(`does not hold ${found.not}`);
    } finally {
      await handle.close();
    }
  } catch (error) {
    return unusable(`cannot be read: ${(error as NodeJS.ErrnoException).code ?? 'it failed'}`);
  }
}

const modeOf = (mode: number): string => `0${(mode & 0o777).toString(8)}`;

/** The characters that a header can carry after `Bearer`. */
const TOKEN = /^[\x21-\x7e]+$/;

/** Reads a webhook's bearer token. */
export const readToken = (file: string, uid: number): Promise<Outcome<string>> =>
  readSecretFile(file, uid, {
    name: 'token',
    limitBytes: 4_096,
    read: (text) => (TOKEN.test(text) ? { value: text } : { not: 'one word of visible ASCII' }),
  });
