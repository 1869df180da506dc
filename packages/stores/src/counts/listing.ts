// Lists what one folder holds that may be data.
import { opendir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { pin } from '@idunn/kernel/ownership';
import { OWN_FILES } from '@idunn/kernel/state-files';
import { bytesOf, readable } from '../exact/names.ts';
import { type DatabaseEngine, engineOf, filterFor, isCodeFolder, isPassingFolder } from './names.ts';

const FIRST_ENTRIES = 10_000;

export interface ListingOrders {
  /** The root's name, as the operator has written it. */
  readonly name: string;
  /** Whether a path is none of the app's data, such as a file that the repository provides. */
  readonly isGiven?: (path: string) => boolean;
  /** Also enters caches and temporary folders, where an app may begin a database by mistake. */
  readonly entersAll?: boolean;
  /** Until this is aborted, the counting goes beyond a folder's first entries, and beyond a walk's budget of work. */
  readonly inFull: AbortSignal;
}

/** What a folder holds that may be data. `files` are among its first entries, and `further` counts the others. */
interface Listing {
  readonly files: readonly string[];
  readonly further: number;
  readonly folders: readonly string[];
  readonly engine: DatabaseEngine | undefined;
  readonly hasDatabases: boolean;
  readonly isWhole: boolean;
}

/** `directory` is the path of a pinned directory, and `path` is its place below the root. */
export async function listFolder(directory: string, path: string, orders: ListingOrders): Promise<Listing> {
  const { name: root, isGiven, entersAll, inFull } = orders;
  const { isCounted, hasDatabases } = filterFor([basename(root), ...path.split('/')]);
  const isSkipped = entersAll ? isCodeFolder : isPassingFolder;
  const listing = { files: [] as string[], further: 0, folders: [] as string[], hasDatabases, isWhole: true };
  let engine: DatabaseEngine | undefined;
  let seen = 0;
  // Each character of a name stands for one byte.
  for await (const entry of await opendir(directory, { encoding: 'latin1', bufferSize: 512 })) {
    const { name } = entry;
    const isFurther = ++seen > FIRST_ENTRIES;
    if (isFurther && inFull.aborted) {
      listing.isWhole = false;
      break;
    }
    engine ??= engineOf(name);
    if (name.startsWith(OWN_FILES)) continue;
    if (entry.isDirectory() && !isSkipped(name)) listing.folders.push(name);
    if (!entry.isFile() || !isCounted(name)) continue;
    if (!isFurther) listing.files.push(name);
    else if (isGiven?.(join(path, readable(name))) !== true) listing.further++;
  }
  const ofEngine = engine !== undefined && { further: 0, folders: [] };
  return { ...listing, engine, files: listing.files.toSorted(), folders: listing.folders.toSorted(), ...ofEngine };
}

/** Pins an entry by the name that a listing gives. */
export const pinInner = (directory: string, name: string): ReturnType<typeof pin> =>
  pin(Buffer.concat([Buffer.from(`${directory}/`), bytesOf(name)]));
