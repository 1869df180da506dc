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
import { type InspectedContainer, inspect } from '../inspected.ts';
import { copyTest } from './collected.ts';
import {
  assetFolderOf,
  type ContainerFacts,
  dataPlaceOf,
  isRemade,
  type LayerData,
  outermost,
  type PeekedFile,
  seemsCollected,
} from './data-rules.ts';
import { ADDED, CHANGED, givenPaths, hasFiles, layersOf } from './layer.ts';
import { type ContainerNote, readNote } from './notes.ts';

const SEARCH_MS = 60_000;
/** How many containers' last searches are remembered. */
const SEARCHES_REMEMBERED = 500;
/** A file's times come from a coarser clock than `Date.now()`. */
const FILE_CLOCK_MS = 50;

/** A complete search of an overlay. */
interface LayerSearch {
  readonly beganMs: number;
  readonly places: readonly LayerData[];
  /** For each file that was compared with the image, whether it is a copy. */
  readonly copies: ReadonlyMap<string, boolean>;
}

/** By the writable directory, oldest first. */
const lastSearches = new Map<string, LayerSearch>();

type Searching = Pick<ComposeContext, 'engine' | 'directories'>;

/** The places in a live container that hold data. None lies inside another. */
export async function dataInLayer(
  context: Searching,
  target: string,
  id: string,
): Promise<Outcome<readonly LayerData[]>> {
  const found = await inspect(context.engine, id);
  if (!found.ok || found.value === null) return found.ok ? ok([]) : found;
  return dataInContainer(context, found.value, overlayOf(found.value, readNote(context, target, id)));
}

/** The directories of a container's overlay, from Docker or from the note. Empty if Idunn cannot read them. */
export const overlayOf = (container: InspectedContainer, note: ContainerNote): readonly string[] =>
  [layersOf(container), note.layers].find(([upper]) => upper !== undefined && isDirectory(upper)) ?? [];

/** Like `dataInLayer`, for a container that is inspected already. */
export async function dataInContainer(
  context: Searching,
  container: InspectedContainer,
  layers: readonly string[],
): Promise<Outcome<readonly LayerData[]>> {
  const { Id, Config, Created, Mounts, State } = container;
  const workingDirectory = Config.WorkingDir || '/';
  const facts = {
    given: givenPaths(container),
    workingDirectory,
    codeFolders: (Mounts ?? []).flatMap(({ Name, Source, Destination }) =>
      !Name && Source && isWithin(Destination, workingDirectory) ? Source : [],
    ),
    createdMs: Date.parse(Created),
    startedMs: Date.parse(State.StartedAt),
  };
  const signal = AbortSignal.timeout(SEARCH_MS);
  try {
    return ok(await (layers.length > 0 ? dataIn(layers, facts, signal) : dataByEngine(context, Id, facts, signal)));
  } catch (error) {
    const reason = signal.aborted ? `it took more than ${SEARCH_MS / 1_000} s` : messageOf(error);
    return refused(refusal('container-engine-refused', reason));
  }
}

/** The places found so far, by their paths. */
class Places extends Map<string, LayerData> {
  add(place: LayerData | null): void {
    if (place !== null) this.set(place.path, place);
  }

  covers(path: string): boolean {
    return path !== '/' && (this.has(path) || this.covers(posix.dirname(path)));
  }

  outermost(): readonly LayerData[] {
    return outermost([...this.keys()]).flatMap((path) => this.get(path) ?? []);
  }
}

/**
 * Searches an overlay's writable directory, which is the first of `layers`. No link is followed. Visitors wait for the
 * search before a removal, so no file is opened again that an earlier search has cleared and that has not changed.
 */
export async function dataIn(
  [upper = '', ...lower]: readonly string[],
  facts: ContainerFacts,
  signal: AbortSignal,
): Promise<readonly LayerData[]> {
  const [earlier, beganMs, copies] = [lastSearches.get(upper), Date.now(), new Map<string, boolean>()];
  const imageHasFilesIn = (directory: string): boolean => lower.some((layer) => hasFiles(join(layer, directory)));
  const isCopy = copyTest(upper, [...lower, ...(facts.codeFolders ?? [])], signal);

  async function placeOf(path: string): Promise<LayerData | null> {
    const status = statusOf(join(upper, path));
    if (!status?.size) return null;
    const known = earlier !== undefined && status.ctimeMs < earlier.beganMs - FILE_CLOCK_MS ? earlier : undefined;
    const isCleared = known?.places.every((place) => !isWithin(path, place.path)) === true;
    const isSqlite = !isCleared && (await hasSqliteHeader(join(upper, path)));
    const place = dataPlaceOf({ path, mtimeMs: status.mtimeMs, isSqlite }, facts, imageHasFilesIn);
    if (place === null) return null;
    const shipped = lower.map((layer) => statusOf(join(layer, path))).find(Boolean);
    // A `chown` copies an image's file into the layer, with its time.
    if (shipped?.size === status.size && shipped.mtimeMs === status.mtimeMs) return null;
    if (assetFolderOf(path) !== undefined) copies.set(path, known?.copies.get(path) ?? (await isCopy(path)));
    return copies.get(path) ? null : place;
  }

  const [places, directories] = [new Places(), ['/']];
  for (const directory of directories) {
    for (const entry of await readdir(join(upper, directory), { withFileTypes: true }).catch(ifGone([]))) {
      signal.throwIfAborted();
      if (places.covers(directory)) break;
      const path = posix.join(directory, entry.name);
      if (facts.given.includes(path) || isRemade(path)) continue;
      if (entry.isDirectory()) directories.push(path);
      else if (entry.isFile()) places.add(await placeOf(path));
    }
  }
  const search = { beganMs, places: places.outermost(), copies };
  lastSearches.delete(upper);
  lastSearches.set(upper, search);
  for (const oldest of [...lastSearches.keys()].slice(0, -SEARCHES_REMEMBERED)) lastSearches.delete(oldest);
  return search.places;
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
  const scripts = changes.filter(({ Path, Kind }) => Kind === ADDED && /\.(?:js|css)$/.test(Path));
  const firstScripts = new Map<string, PeekedFile | null>();
  async function isCollected(file: PeekedFile): Promise<boolean> {
    const folder = assetFolderOf(file.path);
    const path = folder && scripts.find(({ Path }) => isWithin(Path, folder))?.Path;
    if (!path) return false;
    if (!firstScripts.has(path)) firstScripts.set(path, await peek(archivesIn(engine, id), path, signal));
    const script = firstScripts.get(path);
    return script ? seemsCollected(file, script.mtimeMs) : false;
  }

  const places = new Places();
  for (const { Path: path, Kind } of changes) {
    if ((Kind !== ADDED && Kind !== CHANGED) || directories.has(path) || places.covers(path)) continue;
    if (facts.given.some((mount) => isWithin(path, mount))) continue;
    const isSqlite = Kind === ADDED && posix.extname(path) === '';
    if (dataPlaceOf({ path, mtimeMs: Number.POSITIVE_INFINITY, isSqlite }, facts) === null) continue;
    const file = await peek(archivesIn(engine, id), path, signal);
    // A `chown` changes an image's file, and leaves its time. An archive has whole seconds.
    const isWritten = file !== null && (Kind === ADDED || file.mtimeMs + 1_000 > facts.createdMs);
    if (isWritten && !(await isCollected(file)))
      places.add(dataPlaceOf({ ...file, mtimeMs: file.mtimeMs + 999 }, facts));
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
