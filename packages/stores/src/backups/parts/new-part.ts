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

const CHOICE_FILE = 'chosen.json';
const clock = systemClock();
const buffer = Buffer.allocUnsafe(1_048_576);

/** An entry of the state that looks like one in a part's index. Their contents may still differ. */
interface IndexedEntry extends ScannedEntry {
  readonly part: SharedPart;
  readonly entry: IndexEntry;
}

/**
 * Chooses the entries of a new part, and drops the parts that it replaces. Returns `changed` after it has written the
 * listing to copy into `work`, `unchanged` if nothing needs copying, and `none` if the state is too small to need
 * parts.
 */
export async function planPart({ state, shared, work }: PartsOrders): Promise<'changed' | 'unchanged' | 'none'> {
  const parts = isThere(shared) ? readShared(shared) : [];
  const { held, fresh } = survey(state, parts);
  const restamped = held.filter(({ stamp, entry }) => !isSame(stamp, entry[1]));
  const differing = new Set(await withChangedContent(state, restamped));
  const uses: PartUse<SharedPart, IndexedEntry>[] = parts.map((part) => ({
    part,
    stamps: part.entries.map(([, stamp]) => stamp),
    used: held.filter((scanned) => scanned.part === part && !differing.has(scanned)),
  }));

  const chosen = choose(uses, [...fresh, ...differing]);
  if (chosen === null) return removeTree(shared).then(() => 'none');
  if (!isThere(shared)) mkdirSync(shared, { mode: 0o700 });
  keepOnly(
    shared,
    chosen.kept.map(({ part }) => part),
  );

  // Record the new fingerprints of files whose content proved unchanged, so that they are not read again next time.
  for (const { part, used } of chosen.kept) {
    const renewed = new Map(
      used
        .filter((scanned) => !isSame(scanned.stamp, scanned.entry[1]))
        .map((scanned) => [scanned.path, scanned.stamp]),
    );
    if (renewed.size === 0) continue;
    const entries = part.entries.map(([path, stamp, digest]): IndexEntry => [path, renewed.get(path) ?? stamp, digest]);
    await writeIndex(shared, { ...part, entries });
  }

  if (chosen.copied.length === 0) return 'unchanged';
  await waitForStableStamps(state, chosen.copied);
  const sequence = (parts[0]?.sequence ?? 0) + 1;
  const stamps = chosen.copied.map(({ path, stamp }) => [path, stamp]);
  writeFileSync(join(work, CHOICE_FILE), JSON.stringify({ sequence, stamps }));
  writeFileSync(join(work, LISTING), JSON.stringify(selectionOf(state, chosen.copied).listing));
  return 'changed';
}

function survey(state: ScannedState, parts: readonly SharedPart[]): { held: IndexedEntry[]; fresh: ScannedEntry[] } {
  const indexByPath = new Map<string, Pick<IndexedEntry, 'part' | 'entry'>>();
  for (const part of parts.toReversed()) for (const entry of part.entries) indexByPath.set(entry[0], { part, entry });
  const held: IndexedEntry[] = [];
  const fresh: ScannedEntry[] = [];
  scan(state, {
    plain(path, stamp, name) {
      // Skip a file whose ctime lies in the future, because a later write could get that same ctime.
      if (stamp[4] > clock.wallMs() + 1) return;
      const indexed = indexByPath.get(path);
      if (indexed !== undefined && looksAlike(stamp, indexed.entry[1])) held.push({ path, stamp, ...indexed });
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
async function withChangedContent(
  state: ScannedState,
  restamped: readonly IndexedEntry[],
): Promise<readonly IndexedEntry[]> {
  if (restamped.length === 0) return [];
  await waitForStableStamps(state, restamped);
  const differing = new Map(restamped.map((scanned) => [scanned.path, scanned]));
  const { listing } = selectionOf(state, restamped);
  const stampOf = stampsOf(state);
  for (const store of fileStores(state.stores)) {
    using top = pinDirectory(state.root, store.path);
    for (const { name, path } of top === null ? [] : walk(top, undefined, onlyIn(store.path, listing))) {
      const scanned = differing.get(`${store.path}/${path}`);
      using file = scanned === undefined ? null : pinFile(name);
      if (scanned === undefined || file === null || !isSame(stampOf(file.status), scanned.stamp)) continue;
      if (digestOf(file.path) === scanned.entry[2]) differing.delete(scanned.path);
    }
  }
  return [...differing.values()];
}

/**
 * Waits until any write to one of the files would give it a new ctime. Bytes that are read later then match their
 * fingerprint.
 */
async function waitForStableStamps({ root, stores }: ScannedState, files: readonly ScannedEntry[]): Promise<void> {
  const waitMs = settledAtMs(files) - clock.wallMs();
  if (waitMs > 0) await new Promise<void>((resolve) => void systemTimers.after(waitMs, resolve));
  // Flush the dirty pages, because a write through mapped memory moves the ctime only if the page was clean.
  const storePaths = fileStores(stores).map(({ path }) => join(root, path));
  execFileSync('sync', ['-f', root, ...storePaths.filter(isThere)], { env: { PATH: '/usr/bin:/bin' } });
}

function selectionOf({ stores }: ScannedState, entries: readonly ScannedEntry[]): ChosenEntries {
  const selection = new ChosenEntries(stores);
  for (const { path, stamp } of entries) selection.add(path, stamp);
  return selection;
}

/** Packs and verifies the copy of what `planPart` chose, and then gives the part its index. */
export async function packPart({ state, shared, work }: PartsOrders, copy: string, name: string): Promise<void> {
  const chosen = JSON.parse(readFileSync(join(work, CHOICE_FILE), 'utf8')) as {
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
