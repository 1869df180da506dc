// The disk work for a backup of the fleet itself, and for one that is fetched from restic. It needs no open host,
// because it also runs without a daemon.
import { existsSync, statSync } from 'node:fs';
import { rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { PROJECT_STORE, type StateContract, type StateStore } from '@idunn/config';
import type { CopyContext } from '@idunn/drivers';
import { type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { type BackupFacts, type BackupFile, isOfExactCopy, runArchiver, runCopier, syncDirectory } from '@idunn/stores';

type ArchiveContext = { readonly timers: Timers; readonly signal?: AbortSignal };

/** The time limit of each step, as for every backup. */
const LIMIT_MS = 6 * 3_600_000;

function copyContext({ timers, signal = new AbortController().signal }: ArchiveContext): CopyContext {
  return { activation: 'maintenance', timers, signal, limitMs: LIMIT_MS };
}

/** Copies databases and directories while they may be written, and verifies the copy. Returns its flaws. */
export async function copyStores(
  context: ArchiveContext,
  orders: { readonly from: string; readonly to: string; readonly stores: readonly StateStore[] },
): Promise<Outcome<readonly string[]>> {
  const copied = await runCopier(
    { ...orders, limitBytes: Number.MAX_SAFE_INTEGER, isKept: true },
    copyContext(context),
  );
  if (copied.kind === 'copied') return ok((copied.losses ?? []).map(({ text }) => text));
  return 'because' in copied
    ? refused(refusal('files-unusable', `${orders.from} could not be copied: ${copied.because}.`))
    : refused(refusal('backup-no-space', `The disk of ${dirname(orders.to)} has no room for a copy.`));
}

const EXISTS = 'it exists, and a backup replaces nothing';
const unwritable = (file: string, because: string): Outcome<never> =>
  refused(
    refusal('backup-unwritable', `${file} cannot be written: ${because}.`, { remedy: 'Name a new file with --to.' }),
  );

/** The path of a new archive: `to` itself, or `name` in it if it is a directory. */
export function newArchiveFile(to: string, name: string): Outcome<string> {
  const isDirectory = to.endsWith('/') || statSync(to, { throwIfNoEntry: false })?.isDirectory() === true;
  const file = isDirectory ? join(to, name) : to;
  if (existsSync(file)) return unwritable(file, EXISTS);
  return existsSync(dirname(file)) ? ok(file) : unwritable(file, 'its directory does not exist');
}

/** The paths in a copy of a state that belong in a backup. A project's copy has an index beside its data. */
export const pathsOfCopy = (facts: BackupFacts): readonly string[] => [isOfExactCopy(facts) ? PROJECT_STORE.path : '.'];

/** Packs the directory `copy` into `draft`, and renames that to `file` once `check` has passed. */
export async function packArchive(
  context: ArchiveContext,
  { copy, draft, file, facts }: Readonly<{ copy: string; draft: string; file: string; facts: BackupFacts }>,
  check: () => Promise<Outcome<unknown>>,
): Promise<Outcome<BackupFile>> {
  await writeFile(draft, '', { flag: 'wx', mode: 0o600 });
  const how = isOfExactCopy(facts) ? ({ kind: 'pack-exact' } as const) : ({ kind: 'pack' } as const);
  const packed = await runArchiver({ ...how, copy, file: draft, facts }, copyContext(context));
  if (!packed.ok) return packed;
  const checked = await check();
  if (!checked.ok) return checked;
  if (existsSync(file)) return unwritable(file, EXISTS);
  await rename(draft, file);
  syncDirectory(dirname(file));
  return ok({ file, bytes: statSync(file).size, manifest: packed.value });
}

/** Unpacks a backup of `state` into the new directory `to`, and checks its digest. */
export async function unpackArchive(
  context: ArchiveContext,
  { file, to, state }: Readonly<{ file: string; to: string; state: StateContract }>,
): Promise<Outcome<BackupFile>> {
  const status = statSync(file, { throwIfNoEntry: false });
  if (status?.isFile() !== true) {
    const because = status === undefined ? 'does not exist' : 'is not a regular file';
    return refused(refusal('backup-unreadable', `${file} cannot be read: it ${because}.`));
  }
  const unpacked = await runArchiver({ kind: 'unpack', file, to, state }, copyContext(context));
  return unpacked.ok ? ok({ file, bytes: status.size, manifest: unpacked.value }) : unpacked;
}
