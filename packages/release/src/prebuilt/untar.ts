import { constants } from 'node:fs';
import { chmod, copyFile, lchown, mkdir, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { unsafePath } from '@idunn/config';
import type { Header } from 'tar-stream';
import { isErrno } from '../adapters/files.ts';
import { tarEntries } from '../adapters/tar.ts';
import { ENTRIES_LIMIT } from '../adapters/walk.ts';
import { BLOCK_BYTES, tooLarge, Unusable } from './decompress.ts';

export type Unpacked =
  | { readonly kind: 'directory' }
  | { readonly kind: 'file'; readonly bytes: number; readonly executable: boolean }
  | { readonly kind: 'link'; readonly target: string };

/** Skipped entries: files that macOS adds to an archive, and `.git`, which may contain a CI job's credentials. */
const LEFT_OUT = /(?:^|\/)(?:(?:__MACOSX|\.git)(?:\/|$)|(?:\._[^/]*|\.DS_Store)$)/;
const LINK_LIMIT_BYTES = 4_095;

/**
 * Unpacks a tar archive into a new directory, and returns its entries by path. Only names, contents, links and the
 * executable bit are kept. With `ownedPath`, only what lies there is unpacked, and keeps its owners and modes.
 * Links are created last, so nothing is ever written through one.
 */
export async function untar(
  content: AsyncIterable<Buffer>,
  top: string,
  limitBytes: number,
  signal: AbortSignal,
  ownedPath?: string,
): Promise<ReadonlyMap<string, Unpacked>> {
  const ownership = new Map<string, Pick<Header, 'uid' | 'gid' | 'mode'>>();
  const unpacked = new Map<string, Unpacked>();
  let bytes = 0;
  let count = 0;
  const countAgainstLimits = (moreBytes: number): void => {
    bytes += moreBytes;
    if (bytes > limitBytes) throw tooLarge(limitBytes);
    if (++count > ENTRIES_LIMIT) throw new Unusable(`has more than ${ENTRIES_LIMIT} entries`, 'prebuilt-too-large');
  };

  const ensureDirectory = async (path: string): Promise<void> => {
    if (path === '.' || unpacked.get(path)?.kind === 'directory') return;
    if (unpacked.has(path)) throw new Unusable(`holds ${path} both as a directory and as a file or link`);
    await ensureDirectory(dirname(path));
    countAgainstLimits(0);
    await mkdir(join(top, path), { mode: 0o700 });
    unpacked.set(path, { kind: 'directory' });
  };

  const unpackEntry = async (header: Header, chunks: AsyncIterable<Uint8Array>): Promise<void> => {
    if (ownedPath !== undefined && !join('/', header.name, '/').startsWith(join(ownedPath, '/'))) return;
    const path = pathOf(header.name);
    if (path === null) return;
    if (ownedPath !== undefined) ownership.set(path, { uid: header.uid, gid: header.gid, mode: header.mode });
    if (header.type === 'directory') return ensureDirectory(path);
    // Skip a hard link to itself. Unpacking it would delete the file that it is copied from.
    if (header.type === 'link' && pathOf(header.linkname) === path && unpacked.has(path)) return;
    await ensureDirectory(dirname(path));
    const entry = entryOf(header, unpacked);
    countAgainstLimits(entry.kind === 'file' ? entry.bytes : 0);
    // As in tar itself, the later of two entries with the same name wins.
    const earlier = unpacked.get(path)?.kind;
    if (earlier === 'directory') throw new Unusable(`holds ${path} both as a directory and as a file or link`);
    const to = join(top, path);
    if (earlier === 'file') await rm(to);
    unpacked.set(path, entry);
    if (entry.kind !== 'file') return;
    if (header.type === 'link') await copyFile(join(top, pathOf(header.linkname) ?? ''), to, constants.COPYFILE_EXCL);
    else await writeFile(to, chunks, { flag: 'wx', mode: 0o600 });
    if (entry.executable) await chmod(to, 0o700);
  };

  await mkdir(top, { mode: 0o700 });
  try {
    for await (const stream of tarEntries(checkingEnd(content), signal)) {
      await unpackEntry(stream.header, stream as AsyncIterable<Uint8Array>);
    }
  } catch (error) {
    if (!(error instanceof Error) || error instanceof Unusable || isErrno(error)) throw error;
    throw new Unusable(`is a damaged tar archive: ${error.message}`);
  }

  for (const [path, entry] of unpacked) if (entry.kind === 'link') await symlink(entry.target, join(top, path));
  for (const [path, { uid, gid, mode }] of ownership) {
    const kind = unpacked.get(path)?.kind;
    await lchown(join(top, path), uid, gid);
    if (kind !== 'link') await chmod(join(top, path), mode & (kind === 'directory' ? 0o3777 : 0o777));
  }
  return unpacked;
}

/**
 * Checks for the zeros that end a tar archive. An archive truncated between two entries would parse, but lack files.
 */
async function* checkingEnd(content: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let lastBlock = Buffer.alloc(0);
  for await (const chunk of content) {
    lastBlock = Buffer.concat([lastBlock, chunk.subarray(-BLOCK_BYTES)]).subarray(-BLOCK_BYTES);
    yield chunk;
  }
  if (lastBlock.some((byte) => byte !== 0)) throw new Unusable('is a damaged tar archive: it is cut off');
}

/** An entry's path relative to the root. `null` for the root itself and for skipped entries. */
function pathOf(name: string): string | null {
  const path = name
    .split('/')
    .filter((part) => part !== '' && part !== '.')
    .join('/');
  if (path === '' || LEFT_OUT.test(path)) return null;
  const why = name.startsWith('/') ? 'it is absolute' : unsafePath(path);
  if (why !== null) throw new Unusable(`holds ${JSON.stringify(name.slice(0, 200))}, and ${why}`);
  return path;
}

function entryOf({ name, type, size, mode, linkname, pax }: Header, unpacked: ReadonlyMap<string, Unpacked>): Unpacked {
  const isSparse = Object.keys(pax ?? {}).some((key) => key.startsWith('GNU.sparse.'));
  if ((type === 'file' || type === 'contiguous-file') && !isSparse) {
    return { kind: 'file', bytes: size, executable: (mode & 0o100) !== 0 };
  }
  if (type !== 'symlink' && type !== 'link') throw new Unusable(`holds ${name}, a device, pipe or sparse file`);
  if (!linkname || linkname.includes('\0') || Buffer.byteLength(linkname) > LINK_LIMIT_BYTES) {
    throw new Unusable(`holds ${name}, a link without a usable target`);
  }
  if (type === 'symlink') return { kind: 'link', target: linkname };
  const original = unpacked.get(pathOf(linkname) ?? '');
  if (original === undefined || original.kind === 'directory') {
    throw new Unusable(`holds ${name}, a hard link to ${linkname}, which is no file before it`);
  }
  return original;
}
