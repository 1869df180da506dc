import { chown, mkdir, readFile, realpath, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { decodeText, isErrno, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { writeDurably } from './files.ts';

type ReadFile = { readonly document: { readonly file: string; readonly text: string } };

/**
 * Replaces the text of a binding, unless the file was edited since it was read. The file keeps its mode, owner and line
 * endings, and a link stays a link.
 */
export async function rewriteBinding({ document }: ReadFile, text: string): Promise<Outcome<'written'>> {
  const failed = (why: string): Outcome<never> =>
    refused(refusal('binding-not-written', `${document.file} was not changed: ${why}.`));
  try {
    const file = await realpath(document.file);
    const [bytes, { mode, uid, gid }] = await Promise.all([readFile(file), stat(file)]);
    const now = decodeText(bytes);
    if (!('text' in now) || now.text !== document.text) return failed('somebody else is editing it');
    await writeDurably(file, bytes.includes('\r\n') ? text.replaceAll('\n', '\r\n') : text, mode & 0o777);
    // Only root may set an arbitrary group. If this fails, the new file belongs to the daemon, which can still read it.
    await chown(file, uid, gid).catch(() => undefined);
    return ok('written');
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    return failed(error.message);
  }
}

/** The text of a policy that Idunn keeps for a binding, or `null` if there is none. */
export const readPolicyText = (file: string): Promise<string | null> =>
  readFile(file, 'utf8').catch((error: unknown) => (isErrno(error, 'ENOENT') ? null : Promise.reject(error)));

/** Writes such a policy. `null` removes it. */
export async function writePolicyText(file: string, text: string | null): Promise<void> {
  if (text === null) return rm(file, { force: true });
  await mkdir(dirname(file), { recursive: true });
  await writeDurably(file, text, 0o644);
}
