// Lists the data once for all steps of a packing. No name changes meanwhile, so a path finds an entry again. A size may
// change: a backup on another disk packs the linked files too, and the service can still write those.
import { lstatSync } from 'node:fs';
import { PROJECT_STORE } from '@idunn/config';
import type { ScannedEntry } from '../backups/parts/choose.ts';
import { type FormerOwners, withFormerOwner } from './links/owners.ts';
import { bytesOf, decodePath, encodePath, rawPath } from './names.ts';
import { type ExactEntry, type NameFilter, walkTree } from './walk.ts';

export interface DataListing {
  /** All entries, parents first, with their paths as an archive has them. */
  readonly entries: readonly ScannedEntry[];
  /** The entries that a shared part may hold: the files with one name. */
  readonly shareable: readonly ScannedEntry[];
}

export function listData(root: string, namesIn?: NameFilter): DataListing {
  const [entries, files]: [ScannedEntry[], ScannedEntry[]] = [[], []];
  // Only names inside the data count. A file's count of links also includes those of `linkTree`.
  const [linked, severalNames] = [new Set<number>(), new Set<number>()];
  for (const { path, status } of walkTree(root, PROJECT_STORE.path, namesIn)) {
    const { mode, size, mtimeMs, ino, ctimeMs } = status;
    const entry = { path: encodePath(path), stamp: [mode, size, Math.floor(mtimeMs), ino, ctimeMs] } as const;
    entries.push(entry);
    if (!status.isFile()) continue;
    files.push(entry);
    if (status.nlink > 1) (linked.has(ino) ? severalNames : linked).add(ino);
  }
  return { entries, shareable: files.filter(({ stamp: [, , , inode] }) => !severalNames.has(inode)) };
}

/** Finds a listed entry again. Throws if it has gone. */
export function entryAt(root: string, listedPath: string): ExactEntry {
  const path = decodePath(listedPath);
  const file = bytesOf(`${rawPath(root)}/${path}`);
  return { path, file, status: lstatSync(file) };
}

export function* entriesAt(root: string, listed: readonly ScannedEntry[], owners: FormerOwners): Generator<ExactEntry> {
  for (const { path } of listed) {
    const entry = entryAt(root, path);
    yield { ...entry, status: withFormerOwner(entry.status, owners) };
  }
}
