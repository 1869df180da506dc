import { isUtf8 } from 'node:buffer';
import { readdirSync, readlinkSync, type Stats } from 'node:fs';
import { join } from 'node:path';
import { pinSync, type SyncPinned } from '@idunn/kernel/ownership';

/** Entries of one `files` store. */
const ENTRIES_LIMIT = 1_000_000;

export interface WalkedEntry {
  /** Below its pinned directory, until the walk goes on. */
  readonly name: string;
  /** From the top. */
  readonly path: string;
  readonly status: Stats;
}

/**
 * Every entry, parents first, in the order of the names. A directory is read through its own descriptor, so no link
 * takes its place. `onOddName` hears of names that are not UTF-8, which are passed over.
 */
export function* walk(top: SyncPinned, onOddName?: (path: string) => void): Generator<WalkedEntry> {
  let entries = 0;
  function* below(directory: SyncPinned, above: string): Generator<WalkedEntry> {
    for (const own of namesOf(directory)) {
      entries += 1;
      if (entries > ENTRIES_LIMIT) throw new Error(`${readlinkSync(top.path)} has more than ${ENTRIES_LIMIT} entries`);
      const [name, path] = [`${directory.path}/${own.toString()}`, join(above, own.toString())];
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

/** The same error, with the real path in the place of the descriptor that it was reached through. */
export function about(path: string, error: unknown): unknown {
  if (error instanceof Error) error.message = error.message.replace(/'\/proc\/self\/fd\/[^']*'/, () => `'${path}'`);
  return error;
}
