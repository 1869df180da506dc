// Searches a container's own files for data. A search that cannot be completed is refused, and never says "no data".

import { lstatSync, type Stats } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { isErrno, isWithin, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { hasSqliteHeader, SQLITE_HEADER } from '@idunn/kernel/ownership';
import { tarEntries } from '@idunn/release/tar';
import { isDirectory } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { type Archives, archivesIn } from '../download.ts';
import { inspect } from '../inspected.ts';
import {
  assetFolderOf,
  type ContainerFacts,
  dataPlaceOf,
  isCollected,
  isRemade,
  type LayerData,
  outermost,
  type PeekedFile,
} from './data-rules.ts';
import { ADDED, CHANGED, givenPaths, hasFiles, layersOf } from './layer.ts';
import { readNote } from './notes.ts';

const SEARCH_MS = 60_000;

/** The places in a live container that hold data. None lies inside another. */
export async function dataInLayer(
  context: Pick<ComposeContext, 'engine' | 'directories'>,
  target: string,
  id: string,
): Promise<Outcome<readonly LayerData[]>> {
  const found = await inspect(context.engine, id);
  if (!found.ok || found.value === null) return found.ok ? ok([]) : found;
  const { Config, Created, State } = found.value;
  const known = [layersOf(found.value), readNote(context, target, id).layers];
  const layers = known.find(([upper]) => upper !== undefined && isDirectory(upper));
  const facts = {
    given: givenPaths(found.value),
    workingDirectory: Config.WorkingDir || '/',
    createdMs: Date.parse(Created),
    startedMs: Date.parse(State.StartedAt),
  };
  const signal = AbortSignal.timeout(SEARCH_MS);
  try {
    return ok(await (layers ? dataIn(layers, facts, signal) : dataByEngine(context, id, facts, signal)));
  } catch (error) {
    const reason = signal.aborted ? `it took more than ${SEARCH_MS / 1_000} s` : messageOf(error);
    return refused(refusal('container-engine-refused', reason));
  }
}

/** The places found so far, by their paths. */
class Places extends Map<string, LayerData> {
  readonly #assetFolders = new Set<string>();

  /** Call this for each written path, also one that is no data. */
  notice(path: string): void {
    const folder = assetFolderOf(path);
    if (folder !== undefined) this.#assetFolders.add(folder);
  }

  add(place: LayerData | null): void {
    if (place !== null) this.set(place.path, place);
  }

  covers(path: string): boolean {
    return path !== '/' && (this.has(path) || this.covers(posix.dirname(path)));
  }

  outermost(): readonly LayerData[] {
    const own = [...this.values()].filter((place) => !isCollected(place, this.#assetFolders));
    return outermost(own.map(({ path }) => path)).flatMap((path) => this.get(path) ?? []);
  }
}

/** Searches an overlay's writable directory, which is the first of `layers`. No link is followed. */
export async function dataIn(
  [upper = '', ...lower]: readonly string[],
  facts: ContainerFacts,
  signal: AbortSignal,
): Promise<readonly LayerData[]> {
  const imageHasFilesIn = (directory: string): boolean => lower.some((layer) => hasFiles(join(layer, directory)));

  async function placeOf(path: string): Promise<LayerData | null> {
    const status = statusOf(join(upper, path));
    if (!status?.size) return null;
    const shipped = lower.map((layer) => statusOf(join(layer, path))).find(Boolean);
    // A `chown` copies an image's file into the layer, with its time.
    if (shipped?.size === status.size && shipped.mtimeMs === status.mtimeMs) return null;
    const isSqlite = await hasSqliteHeader(join(upper, path));
    return dataPlaceOf({ path, mtimeMs: status.mtimeMs, isSqlite }, facts, imageHasFilesIn);
  }

  const [places, directories] = [new Places(), ['/']];
  for (const directory of directories) {
    for (const entry of await readdir(join(upper, directory), { withFileTypes: true }).catch(ifGone([]))) {
      signal.throwIfAborted();
      // Whether `static` has only collected assets shows only once all of it was seen.
      if (places.covers(directory) && !directory.includes('/static')) break;
      const path = posix.join(directory, entry.name);
      places.notice(path);
      if (facts.given.includes(path) || isRemade(path)) continue;
      if (entry.isDirectory()) directories.push(path);
      else if (entry.isFile()) places.add(await placeOf(path));
    }
  }
  return places.outermost();
}

/** A running container may delete a file at any time. Any other error leaves the search incomplete. */
const ifGone =
  <T>(value: T) =>
  (error: unknown): T => {
    if (isErrno(error, 'ENOENT') || isErrno(error, 'ENOTDIR') || isErrno(error, 'ELOOP')) return value;
    throw error;
  };

function statusOf(path: string): Stats | undefined {
  try {
    return lstatSync(path, { throwIfNoEntry: false });
  } catch (error) {
    return ifGone(undefined)(error);
  }
}

/** Without an overlay, Docker lists only names. Each file that may be data by its name costs a further call. */
async function dataByEngine(
  { engine }: Pick<ComposeContext, 'engine'>,
  id: string,
  facts: ContainerFacts,
  signal: AbortSignal,
): Promise<readonly LayerData[]> {
  const listed = await engine.changes(id);
  if (!listed.ok) throw new Error(listed.refusal.reason);
  const changes = listed.value ?? [];
  const directories = new Set(changes.map(({ Path }) => posix.dirname(Path)));
  const places = new Places();
  for (const { Path: path, Kind } of changes) {
    if (Kind === ADDED) places.notice(path);
    if ((Kind !== ADDED && Kind !== CHANGED) || directories.has(path) || places.covers(path)) continue;
    if (facts.given.some((mount) => isWithin(path, mount))) continue;
    const isSqlite = Kind === ADDED && posix.extname(path) === '';
    if (dataPlaceOf({ path, mtimeMs: Number.POSITIVE_INFINITY, isSqlite }, facts) === null) continue;
    const file = await peek(archivesIn(engine, id), path, signal);
    // A `chown` changes an image's file, and leaves its time. An archive has whole seconds.
    const isWritten = file !== null && (Kind === ADDED || file.mtimeMs + 1_000 > facts.createdMs);
    if (isWritten) places.add(dataPlaceOf({ ...file, mtimeMs: file.mtimeMs + 999 }, facts));
  }
  return places.outermost();
}

/** Reads the beginning of a path's archive. Returns `null` for an empty file, and for anything but a file. */
async function peek(archives: Archives, path: string, signal: AbortSignal): Promise<PeekedFile | null> {
  let file: PeekedFile | null = null;
  const read = await archives(path, signal, async (tar) => {
    for await (const entry of tarEntries(tar, signal)) {
      const { type, size, mtime } = entry.header;
      if (type !== 'file' || !size) return;
      let head = '';
      for await (const chunk of entry as AsyncIterable<Buffer>) {
        head += chunk.toString('latin1', 0, SQLITE_HEADER.length);
        if (head.length >= SQLITE_HEADER.length) break;
      }
      file = { path, mtimeMs: Number(mtime), isSqlite: head.startsWith(SQLITE_HEADER) };
      return;
    }
  });
  if (!read.ok) throw new Error(read.refusal.reason);
  return file;
}
