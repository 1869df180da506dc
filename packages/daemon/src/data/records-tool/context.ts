import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { recordsOf } from '@idunn/authority';
import { namesIn, openRecordStore, type SqliteRecordStore } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { ALL_KINDS, type DaemonHost } from '../../core/context.ts';

export interface MaintenanceContext extends Pick<DaemonHost, 'account' | 'user' | 'clock' | 'timers'> {
  /** The fleet's directory. */
  readonly directory: string;
  readonly signal?: AbortSignal;
}

export const sortedNamesIn = (directory: string): Promise<readonly string[]> =>
  namesIn(directory).then((names) => names.toSorted());

/** Creates a private temporary directory. First deletes those left by killed processes, because they hold keys. */
export async function scratchIn(parent: string): Promise<AsyncDisposable & { readonly path: string }> {
  for (const name of await sortedNamesIn(parent)) {
    const pid = Number(/^\.idunn-scratch-(\d+)$/.exec(name)?.[1] ?? 0);
    if (pid === process.pid || (pid > 0 && !existsSync(`/proc/${pid}`))) await removeTree(join(parent, name));
  }
  const path = join(parent, `.idunn-scratch-${process.pid}`);
  await mkdir(path, { mode: 0o700 });
  return { path, [Symbol.asyncDispose]: () => removeTree(path) };
}

/** Opens a private copy of a store as a daemon would, and reads every record and the history. Throws `StoreFault`. */
export async function withCopy<T>(
  { clock }: MaintenanceContext,
  file: string,
  use: (store: SqliteRecordStore) => Promise<T>,
): Promise<T> {
  const store = await openRecordStore({ file, kinds: ALL_KINDS, clock });
  try {
    for (const kind of ALL_KINDS) await recordsOf(store, kind, null);
    await store.verifyHistory();
    return await use(store);
  } finally {
    await store.close();
  }
}
