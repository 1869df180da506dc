import { dirname } from 'node:path';
import { userWords } from '../../system/user/setpriv.ts';
import type { ReaderAccount } from './reader.ts';

/** A directory exposed to the reader below a directory that it cannot enter. */
export interface Opening {
  readonly closed: string;
  /** Below the closed directory. */
  readonly shown: string;
  /** True only for an object cache, which the reader owns. */
  readonly writable: boolean;
}

/** How git gets to an origin. */
export interface Way {
  /**
   * True for a local origin whose owner we have checked. Git itself checks only whether the owner is the reading user.
   */
  readonly trusted: boolean;
  /** The directory with a local repository's data, or `null` if git must find it. */
  readonly repository: string | null;
  /** `null` if the reader can reach the origin without a sandbox. */
  readonly opening: Opening | null;
}

/**
 * The capabilities that `setpriv` needs to switch user, and that bubblewrap needs to enter a directory that only that
 * user may enter. All are dropped afterwards.
 */
const KEPT_FOR_A_MOMENT = ['CAP_SETUID', 'CAP_SETGID', 'CAP_SETPCAP', 'CAP_DAC_READ_SEARCH'];

/**
 * The command prefix that runs git in its own mount namespace. There, each closed directory is replaced by an empty one
 * that contains only the exposed path. Git runs as the reader and cannot gain privileges. Nothing changes outside the
 * namespace.
 */
export function openingWords(
  bubblewrap: string,
  openings: readonly Opening[],
  { uid, gid }: Pick<ReaderAccount, 'uid' | 'gid'>,
): readonly string[] {
  const closed = new Set(openings.map((opening) => opening.closed));
  const between = new Set(openings.flatMap(directoriesBetween));
  return [
    [bubblewrap, '--die-with-parent', '--dev-bind', '/', '/'],
    [...closed].flatMap((directory) => ['--perms', '0755', '--tmpfs', directory]),
    // Bubblewrap would make these directories accessible only to root.
    [...between].flatMap((directory) => ['--perms', '0755', '--dir', directory]),
    openings.flatMap(({ shown, writable }) => [writable ? '--bind' : '--ro-bind', shown, shown]),
    [...closed].flatMap((directory) => ['--remount-ro', directory]),
    ['--cap-drop', 'ALL', ...KEPT_FOR_A_MOMENT.flatMap((name) => ['--cap-add', name]), '--'],
    userWords({ uid, gid, stateGid: null }),
  ].flat();
}

function directoriesBetween({ closed, shown }: Opening): readonly string[] {
  const between: string[] = [];
  for (let at = dirname(shown); at !== closed; at = dirname(at)) between.unshift(at);
  return between;
}
