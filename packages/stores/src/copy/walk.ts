import { isUtf8 } from 'node:buffer';
import { readdirSync, readlinkSync, type Stats } from 'node:fs';
import { join, posix } from 'node:path';
import { pinSync, type SyncPinned } from '@idunn/kernel/trees';

/** The limit on entries in one `files` store. */
export const ENTRIES_LIMIT = 1_000_000;

/** Directories below a state root, each with the only names to take from it. Any other directory is taken whole. */
export type NameListing = readonly (readonly [directory: string, names: readonly string[]])[];

/** The listing for a walk of one store. */
export const onlyIn = (store: string, listing: NameListing = []): ReadonlyMap<string, readonly string[]> =>
  new Map(listing.map(([directory, names]) => [posix.relative(`/${store}`, `/${directory}`) || '.', names]));

export interface WalkedEntry {
  /** A path through the pinned directory, valid until the walk continues. */
  readonly name: string;
  /** The entry's path, relative to the top of the walk. */
  readonly path: string;
  readonly status: Stats;
}

/**
 * Yields every entry, parents first, sorted by name. Each directory is read through its descriptor, so it cannot be
 * swapped for a link. Names that are not UTF-8 are skipped and reported to `onOddName`.
 */
export function* walk(
  top: SyncPinned,
  onOddName?: (path: string) => void,
  only?: ReadonlyMap<string, readonly string[]>,
): Generator<WalkedEntry> {
  let entries = 0;
  function* below(directory: SyncPinned, above: string): Generator<WalkedEntry> {
    const listed = only?.get(above)?.toSorted();
    for (const own of listed?.map((name) => Buffer.from(name)) ?? namesOf(directory)) {
      entries += 1;
      if (entries > ENTRIES_LIMIT) throw new Error(`${readlinkSync(top.path)} has more than ${ENTRIES_LIMIT} entries`);
      const name = `${directory.path}/${own.toString()}`;
      const path = join(above, own.toString());
      if (!isUtf8(own)) {
        onOddName?.(path);
        continue;
      }
      using entry = pinSync(name);
      if (entry === null) continue;
      yield { name, path, status: entry.status };
      if (entry.status.isDirectory()) yield* below(entry, path);
    }
  }
  yield { name: top.path, path: '.', status: top.status };
  yield* below(top, '.');
}

function namesOf({ path }: SyncPinned): readonly Buffer[] {
  try {
    return readdirSync(path, 'buffer').toSorted((a, b) => a.compare(b));
  } catch (error) {
    throw about(readlinkSync(path), error);
  }
}

/** Replaces the `/proc/self/fd` path in an error's message with the real path. */
export function about(path: string, error: unknown): unknown {
  if (error instanceof Error) error.message = error.message.replace(/'\/proc\/self\/fd\/[^']*'/, () => `'${path}'`);
  return error;
}
