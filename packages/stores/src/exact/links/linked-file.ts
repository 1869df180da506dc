// Makes one link, and describes a linked file as it was at that time.
import { closeSync, constants, linkSync, openSync, rmSync, type Stats, unlinkSync } from 'node:fs';
import { isErrno, pinSync } from '@idunn/kernel/trees';
import { shareBlocks } from '../blocks.ts';
import { applyMetadata, metadataOf } from '../metadata.ts';
import type { MirrorEntry } from '../mirror-index.ts';
import type { RawPath } from '../names.ts';

/** See open(2). Node has no constant for it. */
const O_TMPFILE = 0o2000_0000 | constants.O_DIRECTORY;

export interface LinkedFile {
  readonly inode: number;
  readonly size: number;
  readonly mtimeMs: number;
  /** The permissions, with the setuid, setgid and sticky bits. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  /** Of a copy's content. Only a backup's list has it. */
  readonly digest?: string | undefined;
}

export interface LinkedDirectory {
  readonly path: RawPath;
  readonly files: ReadonlyMap<RawPath, LinkedFile>;
  /** Its files are copies or clones. Otherwise they may be hard links to the live data. */
  readonly areCopies: boolean;
}

/** Describes a file as text, which is much quicker to store and compare than an object. */
export const factsOf = ({ ino, size, mtimeMs, mode, uid, gid }: Stats): string =>
  `${ino} ${size} ${Math.floor(mtimeMs)} ${mode & 0o7777} ${uid} ${gid}`;

/** The facts of an original whose copy is current. No program can set a ctime, so that shows every change. */
export const factsOfOriginal = (status: Stats): string => `${factsOf(status)} ${status.ctimeMs}`;

const FACTS_OF_ORIGINAL = /^[^/]*\/(?:[^ /]* ){6}/;
/** Whether a directory's list is of copies or clones. Their facts have a further word, for the ctime. */
export const isOfCopies = (list: string): boolean => FACTS_OF_ORIGINAL.test(list);

export function fileOf(facts: string): LinkedFile {
  const [inode = 0, size = 0, mtimeMs = 0, mode = 0, uid = 0, gid = 0] = facts.split(' ').map(Number);
  return { inode, size, mtimeMs, mode, uid, gid };
}

/** Joins the names and facts of a directory's files. No name contains a slash. */
export const listOf = (files: ReadonlyMap<RawPath, string>): string => [...files].flat().join('/');

export function factsIn(list: string | undefined): Map<RawPath, string> {
  const [words, facts] = [list?.split('/') ?? [], new Map<RawPath, string>()];
  for (let at = 1; at < words.length; at += 2) facts.set(words[at - 1] ?? '', words[at] ?? '');
  return facts;
}

/** Yields the directories of a mirror's index that have linked files. */
export function* linkedIn({ linked, children }: MirrorEntry, path: RawPath = ''): Generator<LinkedDirectory> {
  if (linked !== undefined && linked.files > 0) {
    const files = new Map([...factsIn(linked.list)].map(([name, facts]) => [name, fileOf(facts)]));
    yield { path, files, areCopies: isOfCopies(linked.list) };
  }
  for (const [name, child] of children ?? []) yield* linkedIn(child, `${path}/${name}`);
}

export const hasOtherContent = (file: LinkedFile, { size, mtimeMs }: Stats): boolean =>
  size !== file.size || Math.floor(mtimeMs) !== file.mtimeMs;

/** Whether a backup's file was changed in place. For a copy that has a digest, only that tells. */
export const isEdited = (file: LinkedFile, status: Stats): boolean =>
  file.digest === undefined && hasOtherContent(file, status);

/** Whether a file of one directory can be cloned into another. The type of the file system does not tell. */
export function canClone(from: string, to: string): boolean {
  using files = new DisposableStack();
  const open = (directory: string): number =>
    files.adopt(openSync(directory, O_TMPFILE | constants.O_RDWR, 0o600), closeSync);
  try {
    return shareBlocks(open(from), open(to));
  } catch {
    return false;
  }
}

/** Gives `from` the new name `to`, or a clone there. Returns false if it is gone, or cannot be linked. */
export function linkFile(from: Buffer, to: Buffer, isClone: boolean): boolean {
  try {
    if (isClone) return cloneFile(from, to);
    linkSync(from, to);
    return true;
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'EXDEV', 'EMLINK', 'EPERM', 'ENOTSUP')) return false;
    if (isClone) rmSync(to, { force: true });
    throw error;
  }
}

function cloneFile(from: Buffer, to: Buffer): boolean {
  using source = pinSync(from);
  if (source?.status.isFile() !== true) return false;
  using files = new DisposableStack();
  const original = files.adopt(openSync(source.path, 'r'), closeSync);
  const isCloned = shareBlocks(original, files.adopt(openSync(to, 'wx', 0o600), closeSync));
  if (isCloned) applyMetadata(to, metadataOf(from, source.status));
  else unlinkSync(to);
  return isCloned;
}
