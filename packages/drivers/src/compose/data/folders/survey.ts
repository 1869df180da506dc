// The copier's side of linking: it finds the large folders, decides which of them get copies, and measures what
// a pass has linked.
import { lstatSync, type Stats } from 'node:fs';
import { roomOf } from '@idunn/stores/copy/sparse';
import {
  bytesOf,
  isInFolders,
  type LinkRules,
  linkableFiles,
  looksCopied,
  type MirrorEntry,
  type RawPath,
  rawPath,
} from '@idunn/stores/exact';

/** A folder is large if it has this much in files that could be linked. */
export const LARGE_FOLDER_BYTES = 128 * 1_024 ** 2;

export interface LinkingOrders {
  readonly rules: LinkRules;
  /** The folders that are linked too if they are large. */
  readonly candidates: readonly RawPath[];
  /** The folders of which no copy has fitted so far. */
  readonly hardLinked: readonly RawPath[];
  /** The data directories of the project's other copies, whose files this one may share. */
  readonly otherCopies: readonly string[];
  /** A directory for the links, if they must not lie in the copy. */
  readonly apartIn?: string | undefined;
}

export interface FoundFolders {
  /** The candidates that are large. */
  readonly large: readonly RawPath[];
  readonly hardLinked: readonly RawPath[];
  readonly edited: readonly RawPath[];
  readonly sizes: Record<RawPath, LinkedSize>;
  readonly isClone: boolean;
}

type LinkedSize = Readonly<{ files: number; bytes: number }>;

export function isLarge(data: string, folder: RawPath, { copied }: LinkRules): boolean {
  let bytes = 0;
  for (const { status } of linkableFiles(data, { linked: [folder], copied })) {
    bytes += Math.min(status.size, status.blocks * 512);
    if (bytes >= LARGE_FOLDER_BYTES) return true;
  }
  return false;
}

/** Beside a large folder's first copy, the rest of the data needs room in the snapshot, a rehearsal and a backup. */
const COPIES_OF_THE_REST = 3;

interface RoomForFolders {
  readonly data: string;
  readonly rules: LinkRules;
  /** The data directories whose files need no second copy. */
  readonly copies: readonly string[];
  readonly usableBytes: number;
  /** Measures the data without the linked files. */
  readonly restBytes: () => number;
}

/** Finds the linked folders of which no copy fits. The smaller ones get the room first. */
export function unfitFolders(room: RoomForFolders): readonly RawPath[] {
  const { linked } = room.rules;
  const outermost = linked.filter(
    (folder) => !linked.some((other) => other !== folder && isInFolders([other], folder)),
  );
  const needs = outermost.map((folder) => ({ folder, bytes: bytesToCopy(room, folder) }));
  const unfit: RawPath[] = [];
  let [leftBytes, restBytes] = [room.usableBytes, undefined as number | undefined];
  for (const { folder, bytes } of needs.toSorted((a, b) => a.bytes - b.bytes)) {
    const isFirstCopy = bytes >= LARGE_FOLDER_BYTES && bytes <= leftBytes;
    const besideBytes = isFirstCopy ? COPIES_OF_THE_REST * (restBytes ??= room.restBytes()) : 0;
    if (bytes > 0 && bytes + besideBytes > leftBytes) unfit.push(folder);
    else leftBytes -= bytes;
  }
  return unfit;
}

/** The room for the files of a folder that no copy has yet. It stops counting once they cannot fit. */
function bytesToCopy({ data, rules, copies, usableBytes }: RoomForFolders, folder: RawPath): number {
  const counted = new Set<number>();
  let bytes = 0;
  for (const { path, status } of linkableFiles(data, { ...rules, linked: [folder] })) {
    if (counted.has(status.ino) || copies.some((copy) => looksCopied(status, statusIn(copy, path)))) continue;
    if (status.nlink > 1) counted.add(status.ino);
    bytes += Math.ceil(roomOf(status) / status.blksize) * status.blksize;
    if (bytes > usableBytes) break;
  }
  return bytes;
}

const statusIn = (copy: string, path: RawPath): Stats | undefined =>
  lstatSync(bytesOf(rawPath(copy) + path), { throwIfNoEntry: false });

/** The linked files of each of the folders that exists. */
export function sizesIn(top: MirrorEntry, folders: readonly RawPath[]): FoundFolders['sizes'] {
  const sizes = folders.flatMap((folder) => {
    const names = folder.split('/').slice(1);
    const entry = names.reduce<MirrorEntry | undefined>((above, name) => above?.children?.get(name), top);
    return entry === undefined ? [] : [[folder, sizeOf(entry)] as const];
  });
  return Object.fromEntries(sizes);
}

function sizeOf({ linked, children }: MirrorEntry): LinkedSize {
  let { files = 0, bytes = 0 } = linked ?? {};
  for (const child of children?.values() ?? []) {
    const size = sizeOf(child);
    files += size.files;
    bytes += size.bytes;
  }
  return { files, bytes };
}
