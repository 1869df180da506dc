// The archiver's work before a deployment: it brings the shared parts up to date while the service runs.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { closeSync, mkdirSync, openSync, readFileSync, readSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock, systemTimers } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { isDatabase, isThere, pinDirectory, pinFile } from '@idunn/kernel/state-files';
import { onlyIn, walk } from '../../copy/walk.ts';
import { type PartsOrders, writePart } from './changes.ts';
import { choose, type PartUse, type ScannedEntry, settledAtMs } from './choose.ts';
import { LISTING } from './layout.ts';
import {
  ChosenEntries,
  fileStores,
  isDirectory,
  isSame,
  looksAlike,
  type ScannedState,
  scan,
  stampsOf,
} from './scan.ts';
import { type IndexEntry, keepOnly, readShared, type SharedPart, type Stamp, sealOf, writeIndex } from './shared.ts';

const CHOSEN = 'chosen.json';
const clock = systemClock();
const buffer = Buffer.allocUnsafe(1_048_576);

/** An entry of the state that a part seems to hold. */
interface Held extends ScannedEntry {
  readonly part: SharedPart;
  readonly entry: IndexEntry;
}

/**
 * Chooses the entries of a new part, and drops the parts that it replaces. `changed`: `work` has the listing to copy.
 * `unchanged`: the parts can stay as they are. `none`: the state is too small to need any.
 */
export async function planPart({ state, shared, work }: PartsOrders): Promise<'changed' | 'unchanged' | 'none'> {
  const parts = isThere(shared) ? readShared(shared) : [];
  const { held, fresh } = survey(state, parts);
  const doubted = held.filter(({ stamp, entry }) => !isSame(stamp, entry[1]));
  const differing = new Set(await differingOf(state, doubted));
  const uses: PartUse<SharedPart, Held>[] = parts.map((part) => ({
    part,
    stamps: part.entries.map(([, stamp]) => stamp),
    used: held.filter((one) => one.part === part && !differing.has(one)),
  }));
  const chosen = choose(uses, [...fresh, ...differing]);
  if (chosen === null) return removeTree(shared).then(() => 'none');
  if (!isThere(shared)) mkdirSync(shared, { mode: 0o700 });
  keepOnly(
    shared,
    chosen.kept.map(({ part }) => part),
  );
  for (const { part, used } of chosen.kept) {
    const renewed = new Map(used.filter((one) => !isSame(one.stamp, one.entry[1])).map((one) => [one.path, one.stamp]));
    if (renewed.size === 0) continue;
    const entries = part.entries.map(([path, stamp, digest]): IndexEntry => [path, renewed.get(path) ?? stamp, digest]);
    await writeIndex(shared, { ...part, entries });
  }
  if (chosen.copied.length === 0) return 'unchanged';
  await settle(state, chosen.copied);
  const sequence = (parts[0]?.sequence ?? 0) + 1;
  const stamps = chosen.copied.map(({ path, stamp }) => [path, stamp]);
  writeFileSync(join(work, CHOSEN), JSON.stringify({ sequence, stamps }));
  writeFileSync(join(work, LISTING), JSON.stringify(selectionOf(state, chosen.copied).listing));
  return 'changed';
}

function survey(state: ScannedState, parts: readonly SharedPart[]): { held: Held[]; fresh: ScannedEntry[] } {
  const known = new Map<string, Pick<Held, 'part' | 'entry'>>();
  for (const part of parts.toReversed()) for (const entry of part.entries) known.set(entry[0], { part, entry });
  const held: Held[] = [];
  const fresh: ScannedEntry[] = [];
  scan(state, {
    plain(path, stamp, name) {
      // Skip a file whose ctime lies in the future, because a later write could get that same ctime.
      if (stamp[4] > clock.wallMs() + 1) return;
      const before = known.get(path);
      if (before !== undefined && looksAlike(stamp, before.entry[1])) held.push({ path, stamp, ...before });
      else if (isDirectory(stamp) || !isDatabase({ name, isForeign: false })) fresh.push({ path, stamp });
    },
    other: () => {},
  });
  return { held, fresh };
}

/**
 * Compares by content the files of which only inode or ctime differs. Two alternating users cause that at each
 * deployment, and so does a restore.
 */
async function differingOf(state: ScannedState, doubted: readonly Held[]): Promise<readonly Held[]> {
  if (doubted.length === 0) return [];
  await settle(state, doubted);
  const differing = new Map(doubted.map((one) => [one.path, one]));
  const { listing } = selectionOf(state, doubted);
  const stampOf = stampsOf(state);
  for (const store of fileStores(state.stores)) {
    using top = pinDirectory(state.root, store.path);
    for (const { name, path } of top === null ? [] : walk(top, undefined, onlyIn(store.path, listing))) {
      const one = differing.get(`${store.path}/${path}`);
      using file = one === undefined ? null : pinFile(name);
      if (one === undefined || file === null || !isSame(stampOf(file.status), one.stamp)) continue;
      if (digestOf(file.path) === one.entry[2]) differing.delete(one.path);
    }
  }
  return [...differing.values()];
}

/**
 * Waits until any write to one of the files would give it a new ctime. Bytes that are read later then match their
 * stamp.
 */
async function settle({ root, stores }: ScannedState, files: readonly ScannedEntry[]): Promise<void> {
  const waitMs = settledAtMs(files) - clock.wallMs();
  if (waitMs > 0) await new Promise<void>((resolve) => void systemTimers.after(waitMs, resolve));
  // A write through mapped memory moves the ctime only if the page was clean.
  const tops = fileStores(stores).map(({ path }) => join(root, path));
  execFileSync('sync', ['-f', root, ...tops.filter(isThere)], { env: { PATH: '/usr/bin:/bin' } });
}

function selectionOf({ stores }: ScannedState, entries: readonly ScannedEntry[]): ChosenEntries {
  const selection = new ChosenEntries(stores);
  for (const { path, stamp } of entries) selection.add(path, stamp);
  return selection;
}

/** Packs and verifies the copy of what `planPart` chose, and then gives the part its index. */
export async function packPart({ state, shared, work }: PartsOrders, copy: string, name: string): Promise<void> {
  const chosen = JSON.parse(readFileSync(join(work, CHOSEN), 'utf8')) as {
    sequence: number;
    stamps: [string, Stamp][];
  };
  const originals = new Map(chosen.stamps);
  const stampOf = stampsOf(state);
  const archive = join(shared, name);
  const { digest, holeBytes = 0 } = await writePart(copy, archive, new Date(clock.wallMs()).toISOString());
  const entries: IndexEntry[] = [];
  using top = pinDirectory(copy, '.');
  if (top === null) throw new Error(`${copy} has gone`);
  for (const entry of walk(top)) {
    if (entry.path === '.') continue;
    const [mode, size, mtimeMs] = stampOf(entry.status);
    const copied: Stamp = [mode, size, mtimeMs, 0, 0];
    const original: Stamp | undefined = originals.get(entry.path);
    using file = entry.status.isFile() ? pinFile(entry.name) : null;
    // A file that changed after the scan keeps its earlier ctime here, so no backup takes it as unchanged.
    const stamp = original !== undefined && looksAlike(original, copied) ? original : copied;
    entries.push([entry.path, stamp, file === null ? '' : digestOf(file.path)]);
  }
  await writeIndex(shared, {
    name,
    sequence: chosen.sequence,
    digest,
    seal: sealOf(archive) ?? '',
    holeBytes,
    entries,
  });
}

function digestOf(path: string): string {
  const hash = createHash('sha256');
  const file = openSync(path, 'r');
  try {
    for (let read = readSync(file, buffer); read > 0; read = readSync(file, buffer))
      hash.update(buffer.subarray(0, read));
  } finally {
    closeSync(file);
  }
  return hash.digest('base64url');
}
