import { emptied, readOnly, sandboxCommand, TO_CHANGE_USER, WHOLE_MACHINE, writable } from '@idunn/system';
import { userWords } from '@idunn/system/user/setpriv';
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
 * The command prefix that runs git in its own mount namespace. There, each closed directory is replaced by an empty one
 * that contains only the exposed path. Git runs as the reader and cannot gain privileges. Nothing changes outside the
 * namespace.
 */
export function openingWords(
  bubblewrap: string,
  openings: readonly Opening[],
  { uid, gid }: Pick<ReaderAccount, 'uid' | 'gid'>,
): readonly string[] {
  const prefix = sandboxCommand(bubblewrap, {
    namespaces: [],
    // With SETPCAP, `setpriv` also empties the bounding set.
    capabilities: { only: [...TO_CHANGE_USER.only, 'SETPCAP'] },
    mounts: [
      WHOLE_MACHINE,
      ...openings.map(({ closed }) => emptied(closed)),
      ...openings.map((opening) => (opening.writable ? writable : readOnly)(opening.shown)),
    ],
  });
  return [...prefix, ...userWords({ uid, gid, stateGid: null })];
}
