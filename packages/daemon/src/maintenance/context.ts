import { existsSync } from 'node:fs';
import { mkdir, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { recordsOf } from '@idunn/authority';
import { runCopier } from '@idunn/drivers';
import { type Outcome, ok, openRecordStore, refusal, refused, type SqliteRecordStore } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { StateStore } from '@idunn/release';
import { ALL_KINDS, type DaemonHost } from '../context.ts';

/** Where the work is done, and by whom. */
export interface MaintenanceContext extends Pick<DaemonHost, 'account' | 'user' | 'clock' | 'timers'> {
  /** The fleet's directory. */
  readonly directory: string;
  readonly signal?: AbortSignal;
}

export const namesIn = (directory: string): Promise<readonly string[]> =>
  readdir(directory).then(
    (names) => names.toSorted(),
    (error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? [] : Promise.reject(error)),
  );

/** A private directory until it is disposed of. Those of processes that were killed go first: they hold keys. */
export async function scratchIn(parent: string): Promise<AsyncDisposable & { readonly path: string }> {
  for (const name of await namesIn(parent)) {
    const pid = Number(/^\.idunn-scratch-(\d+)$/.exec(name)?.[1] ?? 0);
    if (pid === process.pid || (pid > 0 && !existsSync(`/proc/${pid}`))) await removeTree(join(parent, name));
  }
  const path = join(parent, `.idunn-scratch-${process.pid}`);
  await mkdir(path, { mode: 0o700 });
  return { path, [Symbol.asyncDispose]: () => removeTree(path) };
}

/** The verified copy of databases and directories that may be written meanwhile. Answers its flaws. */
export async function copyStores(
  { timers, signal = new AbortController().signal }: MaintenanceContext,
  orders: { readonly from: string; readonly to: string; readonly stores: readonly StateStore[] },
): Promise<Outcome<readonly string[]>> {
  const context = { activation: 'maintenance', timers, signal };
  const copied = await runCopier({ ...orders, limitBytes: Number.MAX_SAFE_INTEGER, isKept: true }, context);
  if (copied.kind === 'copied') return ok((copied.losses ?? []).map(({ text }) => text));
  return 'because' in copied
    ? refused(refusal('files-unusable', `${orders.from} could not be copied: ${copied.because}.`))
    : refused(refusal('backup-no-space', `The disk of ${dirname(orders.to)} has no room for a copy.`));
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
