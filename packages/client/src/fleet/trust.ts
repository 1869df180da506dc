import { lstat, realpath, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { PathTrust, quotedPath } from '@idunn/kernel/ownership';
import { type Answer, answered, declined } from '@idunn/schemas/answer';

/** Refuses if another user could have written or replaced one of these paths. */
export async function checkTrusted(paths: readonly string[]): Promise<Answer<'trusted'>> {
  const untrusted = await new PathTrust().checkAll(paths);
  if (untrusted === null) return answered('trusted');
  return declined(
    'fleet-untrusted',
    `${untrusted.path} is not followed: ${untrusted.because}`,
    'Run Idunn as the user whose fleet it is, or name another with --fleet. ' +
      `If it is yours and says what you wrote, ${untrusted.mend}`,
  );
}

/** The remedy for a root-owned fleet below another user's directory. `null` for any other fleet. */
export async function relocationRemedy(directory: string): Promise<string | null> {
  const [real, status] = await Promise.all([realpath(directory), stat(directory)]).catch(() => []);
  if (process.geteuid?.() !== 0 || real === undefined || status?.uid !== 0) return null;
  const trust = new PathTrust();
  if ((await trust.check(directory))?.needsMove !== true) return null;
  if ((await trust.check(real)) === null) return `It leads to ${real}. Name that: --fleet ${quotedPath(real)}`;
  // The bindings contain the path as it was typed, so keep any link above the fleet in it.
  const from = (await lstat(directory)).isSymbolicLink() ? real : directory;
  // The nearest safe place is most likely on the same file system, where a rename disturbs no running program.
  const name = `idunn-${basename(real)}`;
  let above = dirname(real);
  while (above !== '/' && (await trust.check(join(above, name))) !== null) above = dirname(above);
  return (
    'That user could put another fleet in its place. If its files say what you wrote, move it; no service stops: ' +
    `idunn --fleet ${quotedPath(from)} relocate ${quotedPath(join(above, name))}`
  );
}
