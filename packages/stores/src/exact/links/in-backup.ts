// A backup in parts has its linked files as a tree of hard links, with a list of what each file was at the time.
import { linkSync, mkdirSync, readFileSync, realpathSync, type Stats, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { PROJECT_STORE } from '@idunn/config';
import { digestBytes, isErrno } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { pinSync } from '@idunn/kernel/trees';
import { z } from 'zod';
import { type ArchiveEntry, type EntryDetails, STATE } from '../../backups/manifest.ts';
import { LINKED_LIST, LINKED_TREE, PART_LIST, type PartList, partListSchema } from '../../backups/parts/layout.ts';
import type { ArchiveSink } from '../../backups/read-tar.ts';
import { isSparse } from '../../copy/sparse.ts';
import { statusOf } from '../entries.ts';
import { paxOf } from '../headers.ts';
import { metadataOf } from '../metadata.ts';
import { syncCopy } from '../mirror-index.ts';
import { bytesOf, decodePath, encodePath, type RawPath, rawPath, readable } from '../names.ts';
import { type CopyState, checkCopy } from './damage.ts';
import { isEdited, type LinkedDirectory, type LinkedFile } from './linked-file.ts';

const DATA = PROJECT_STORE.path;
const NEWLINE = 10;
const count = z.int().nonnegative();

/** One line of the list: a directory of the archive, and its files. The inode is 0 for a file with only one name. */
const lineSchema = z.object({
  directory: z.string(),
  areCopies: z.boolean().default(false),
  files: z.array(z.tuple([z.string(), count, z.int(), count, count, count, z.number()])),
  /** For copies, in the order of `files`. */
  digests: z.array(z.string()).default([]),
});

export interface LinkedPart {
  readonly part: PartList[number];
  readonly files: number;
  readonly bytes: number;
  /** How many of the bytes may be in hard links to the live data. */
  readonly liveBytes: number;
}

/**
 * Links the files from the data in `root` into the backup's directory. Returns false if the backup lies on another file
 * system.
 */
export function linkIntoBackup(root: string, backup: string, linked: readonly LinkedDirectory[]): boolean {
  const [from, to] = [rawPath(join(root, DATA)), rawPath(join(backup, LINKED_TREE, DATA))];
  for (const { path, files } of linked) {
    mkdirSync(bytesOf(to + path), { recursive: true, mode: 0o700 });
    try {
      for (const name of files.keys()) linkSync(bytesOf(`${from}${path}/${name}`), bytesOf(`${to}${path}/${name}`));
    } catch (error) {
      if (isErrno(error, 'EXDEV', 'EPERM', 'EMLINK', 'ENOTSUP')) return false;
      throw error;
    }
  }
  return true;
}

/** Writes the list of a backup's links, and makes both durable. */
export function listInBackup(backup: string, linked: readonly LinkedDirectory[]): LinkedPart {
  const several = inodesWithSeveralNames(linked);
  const [lines, size] = [[] as Buffer[], { files: 0, bytes: 0, liveBytes: 0 }];
  for (const { path, files, areCopies } of linked) {
    const listed = [...files].map(([name, { size: bytes, mtimeMs, mode, uid, gid, inode }]) => {
      size.bytes += bytes;
      if (!areCopies) size.liveBytes += bytes;
      return [encodePath(name), bytes, mtimeMs, mode, uid, gid, several.has(inode) ? inode : 0];
    });
    size.files += files.size;
    const digests = [...files.values()].flatMap(({ digest }) => digest ?? []);
    const line = { directory: encodePath(DATA + path), areCopies, files: listed, digests };
    lines.push(Buffer.from(`${JSON.stringify(line)}\n`));
  }
  const list = gzipSync(Buffer.concat(lines), { level: 1 });
  writeFileSync(join(backup, LINKED_LIST), list, { mode: 0o600 });
  syncCopy(backup, null);
  return { part: { name: LINKED_LIST, digest: digestBytes(list), without: [] }, ...size };
}

function inodesWithSeveralNames(linked: readonly LinkedDirectory[]): ReadonlySet<number> {
  const [seen, several] = [new Set<number>(), new Set<number>()];
  for (const { files } of linked) for (const { inode } of files.values()) (seen.has(inode) ? several : seen).add(inode);
  return several;
}

/** Reads a backup's list. Throws if it is damaged, or if a directory of the links is reached by a symbolic link. */
export function* linkedInBackup(backup: string, digest: string): Generator<LinkedDirectory> {
  const list = readFileSync(join(backup, LINKED_LIST));
  if (digestBytes(list) !== digest) throw new Error('it has another digest than the list of parts says');
  const [lines, top] = [gunzipSync(list), `${realpathSync.native(backup, 'latin1')}/${LINKED_TREE}`];
  for (let from = 0, end = lines.indexOf(NEWLINE); end !== -1; from = end + 1, end = lines.indexOf(NEWLINE, from)) {
    const line = lineSchema.parse(JSON.parse(lines.toString('utf8', from, end)));
    const directory = decodePath(line.directory);
    const place = `${top}/${directory}`;
    if (!directory.startsWith(`${DATA}/`) || realpathSync.native(bytesOf(place), 'latin1') !== place)
      throw new Error(`${line.directory} is no directory of the backup`);
    const files = line.files.map(([name, size, mtimeMs, mode, uid, gid, inode], index): [RawPath, LinkedFile] => {
      if (name.includes('/')) throw new Error(`${name} is no name of a file`);
      return [decodePath(name), { size, mtimeMs, mode, uid, gid, inode, digest: line.digests[index] }];
    });
    yield { path: directory.slice(DATA.length), files: new Map(files), areCopies: line.areCopies };
  }
}

/** Like `linkedInBackup`, for any backup in parts. */
export function linkedDirectoriesOf(backup: string): readonly LinkedDirectory[] {
  const parts = partListSchema.parse(JSON.parse(readFileSync(join(backup, PART_LIST), 'utf8')));
  const list = parts.find(({ name }) => name === LINKED_LIST);
  return list === undefined ? [] : [...linkedInBackup(backup, list.digest)];
}

/**
 * Gives a backup's linked files to `take`, as if an archive had them. A file is read and checked only if `take` reads
 * it. The data in `stateRoot` may have what repairs a damaged one.
 */
export async function readLinked(
  backup: string,
  digest: string,
  stateRoot: string,
  take: ArchiveSink['entry'],
): Promise<void> {
  const [top, firstNames] = [rawPath(join(backup, LINKED_TREE, DATA)), new Map<number, string>()];
  for (const { path: directory, files, areCopies } of linkedInBackup(backup, digest))
    for (const [name, recorded] of files) {
      const [file, path] = [bytesOf(`${top}${directory}/${name}`), encodePath(`${DATA}${directory}/${name}`)];
      const shown = (): string => `${readable(directory.slice(1))}/${readable(name)}`;
      let state: CopyState | undefined;
      const check = (): CopyState => (state ??= checkCopy(file, recorded, stateRoot, `${directory}/${name}`));
      const found = statusOf(file);
      if (found?.isFile() === false) throw new Error(`${shown()} is no file`);
      const isSuspect = found === undefined || (areCopies && found.size !== recorded.size);
      // A file that no repair brings back must not keep the others from being read.
      const isLost = isSuspect && check() !== 'repaired';
      if (isLost) state = 'damaged';
      const status = isSuspect ? statusOf(file) : found;
      const size = areCopies || isLost ? recorded.size : (status?.size ?? 0);
      const linkname = firstNames.get(recorded.inode) ?? null;
      if (recorded.inode !== 0 && linkname === null && !isLost) firstNames.set(recorded.inode, `${STATE}/${path}`);
      const content = linkname === null ? { type: 'file', size } : { type: 'link', size: 0 };
      const entry = { path, mode: recorded.mode & 0o777, linkname, ...content } as ArchiveEntry;
      async function* checkedContent(): AsyncGenerator<Uint8Array> {
        if (entry.size > 0 && check() === 'damaged') throw new Error(`${shown()} is ${status ? 'damaged' : 'missing'}`);
        yield* contentOf(file, entry.size);
      }
      const copy = { isCopy: areCopies, isSuspect, check };
      await take(entry, detailsOf(file, status, recorded, copy), checkedContent());
    }
}

/** `status` is `undefined` for a file that is missing. */
function detailsOf(
  file: Buffer,
  status: Stats | undefined,
  recorded: LinkedFile,
  copy: Omit<NonNullable<EntryDetails['linked']>, 'file' | 'isEdited'>,
): EntryDetails {
  const [{ mode, uid, gid }, wasEdited] = [recorded, status !== undefined && isEdited(recorded, status)];
  const mtime = new Date(status && wasEdited ? Math.floor(status.mtimeMs) : recorded.mtimeMs);
  const pax = status && paxOf({ ...metadataOf(file, status), uid, gid });
  const header = { name: '', mode, uid, gid, pax } as NonNullable<EntryDetails['header']>;
  const linked = { file, isEdited: wasEdited, ...copy };
  return { mtime, mode, isSparse: status !== undefined && isSparse(status), uid, gid, header, linked };
}

async function* contentOf(file: Buffer, size: number): AsyncGenerator<Uint8Array> {
  if (size === 0) return;
  using pinned = pinSync(file);
  let left = size;
  if (pinned?.status.isFile() === true)
    for await (const chunk of fileChunks(pinned.path, { end: size - 1 })) {
      left -= chunk.length;
      yield chunk;
    }
  if (left !== 0) throw new Error(`${file.toString()} changed while it was read`);
}
