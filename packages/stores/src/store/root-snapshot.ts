import { existsSync } from 'node:fs';
import { lstat, readdir, readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { monotonicClock, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { CopyContext } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { CopyFindings, OMISSIONS, OWN_FILES, SIDE_FILE } from '@idunn/kernel/state-files';
import { PASSING_DIRECTORY, PASSING_FILE } from '@idunn/kernel/writes';
import { namesIn } from '@idunn/system/files';
import { restingRange } from '@idunn/system/user/id-range';
import type { PartsOrders } from '../backups/parts/changes.ts';
import { LISTING } from '../backups/parts/layout.ts';
import { runArchiver } from '../backups/run-archiver.ts';
import type { CopyAnswer } from '../copy/copy-orders.ts';
import { makeCopy } from '../copy/make-copy.ts';
import { outermost } from '../copy/stores.ts';
import type { NameListing } from '../copy/walk.ts';
import type { SnapshotOrder, StoreSnapshot } from './port.ts';

/** The longest that a service stands still for a copy. */
const FREEZE_LIMIT_MS = 20_000;
/** How many entries are searched for data in one undeclared folder. A larger folder counts as data. */
const SEARCH_LIMIT = 1_000;

/**
 * Copies the stores in a state's root directory to `order.copy`. The copy is created even if the root has no store. If
 * it finds a running database server, it copies again while the service is frozen, which gives the files of a crash.
 */
export async function snapshotRoot(order: SnapshotOrder, context: CopyContext): Promise<Outcome<StoreSnapshot>> {
  const beganMs = monotonicClock.monotonicMs();
  const live = await copyRoot(order, context);
  const fitsFreeze = monotonicClock.monotonicMs() - beganMs < FREEZE_LIMIT_MS / 2;
  const whileFrozen = live.ok && live.value.unverified && fitsFreeze ? await order.freezer?.() : null;
  if (!whileFrozen) return live;

  await removeTree(order.copy);
  const { isWhole, result } = await whileFrozen(FREEZE_LIMIT_MS, () => copyRoot({ ...order, isLive: false }, context));
  if (isWhole && result.ok) return result;
  // A frozen program may also hold the lock of a SQLite database.
  await removeTree(order.copy);
  return copyRoot(order, context);
}

async function copyRoot(order: SnapshotOrder, context: CopyContext): Promise<Outcome<StoreSnapshot>> {
  const { state, launch, copy } = order;
  const parts = await compareWithParts(order, context);
  const copyOptions = {
    limitBytes: Number.MAX_SAFE_INTEGER,
    isKept: true,
    ...(parts && { only: await listingIn(parts.work) }),
  };
  const copied = await makeCopy({ state, launch, ...copyOptions }, copy, context);
  if (copied.kind !== 'copied') return notCopied(order.about.target, copied, copy);

  const { rows = {}, losses = [], omissions = [], warnings = [] } = copied;
  const servers = order.isLive === true ? (copied.servers ?? []) : [];
  const flaws = [...servers, ...losses.map(({ text }) => text), ...omissions, ...(await undeclaredIn(state))];
  const findings = { rows, flaws, losses: [...losses], warnings: [...warnings] };
  return ok({ ...findings, ...(servers.length > 0 && { unverified: true }), ...(parts && { parts }) });
}

/**
 * Compares the state with the backup parts in `shared`, so that only the changes need copying. Returns `null` if the
 * whole state must be copied, for example because the comparison failed.
 */
async function compareWithParts(
  { state: planned, launch, work, shared, isRehearsed = false }: SnapshotOrder,
  context: CopyContext,
): Promise<PartsOrders | null> {
  if (shared === undefined || planned.backupInParts !== true || !existsSync(shared)) return null;
  const state = { ...planned, range: restingRange(launch, planned.root) };
  const result = await runArchiver({ kind: 'find-changes', state, shared, work }, context);
  return result.ok && result.value === 'changed' ? { state, shared, work, isRehearsed } : null;
}

export const listingIn = async (work: string): Promise<NameListing> =>
  JSON.parse(await readFile(join(work, LISTING), 'utf8')) as NameListing;

export function notCopied(
  target: string,
  answer: Exclude<CopyAnswer, { kind: 'copied' }>,
  copy: string,
): Outcome<never> {
  if ('because' in answer) return failed({ about: { target } }, answer.because);
  const reason = `The state has ${answer.bytes} bytes, more than is free for its copy in ${dirname(copy)}.`;
  return refused(refusal('backup-no-space', reason));
}

/** Lists the data beside the stores, which no backup holds. */
async function undeclaredIn({ root, stores }: StateContract): Promise<readonly string[]> {
  const declared = new Set(outermost(stores).map(({ path }) => path));
  const findings = new CopyFindings();
  const search = async (directory: string): Promise<void> => {
    for (const path of (await namesIn(join(root, directory))).map((name) => join(directory, name))) {
      if (path.startsWith(OWN_FILES) || declared.has(path) || declared.has(path.replace(SIDE_FILE, ''))) continue;
      if ([...declared].some((store) => store.startsWith(`${path}/`))) await search(path);
      else if (await holdsData(join(root, path))) findings.add(path, OMISSIONS.undeclared);
    }
  };
  await search('.');
  return findings.texts;
}

/** Whether there is a file with content at or below this path, apart from logs, caches and the like. */
async function holdsData(top: string): Promise<boolean> {
  const paths = [top];
  for (const path of paths) {
    const status = await lstat(path).catch(() => null);
    if (status?.isFile() && status.size > 0 && !PASSING_FILE.test(path)) return true;
    if (!status?.isDirectory() || PASSING_DIRECTORY.test(basename(path))) continue;
    const names = await readdir(path).catch(() => null);
    if (names === null || paths.length + names.length > SEARCH_LIMIT) return true;
    paths.push(...names.map((name) => join(path, name)));
  }
  return false;
}

export const failed = ({ about }: { readonly about: { readonly target: string } }, because: string): Outcome<never> =>
  refused(refusal('backup-failed', `The state of ${about.target} could not be backed up: ${because}.`));
