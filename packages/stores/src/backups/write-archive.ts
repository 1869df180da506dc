import { constants, readFileSync, readlinkSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { type CopyMeter, copyMeter, fileChunks } from '@idunn/kernel/helper';
import { pinDirectory, pinSource } from '@idunn/kernel/state-files';
import { type AddEntry, type TarHeader, tarOf } from '@idunn/release/tar';
import { isMapped, RANGE_IDS } from '@idunn/system/user/id-range';
import { keptMode } from '../copy/copy-file.ts';
import { holesIn, isSparse } from '../copy/sparse.ts';
import { walk } from '../copy/walk.ts';
import { type ArchiveEntry, ContentDigest, type EntryDetails, MANIFEST, SPARSE, STATE } from './manifest.ts';
import { PackedSize } from './packed-size.ts';

/** A restore waits for the backup of the old state, so speed matters more than size. */
const GZIP = { level: 1, chunkSize: 131_072 };
/**
 * Files up to this size are read whole, and gzip gets chunks of this size, because each asynchronous step is costly.
 */
const PIECE_BYTES = 1_048_576;
/** About what an entry adds to its content: a header, an extended header with its records, and padding. */
const HEADER_BYTES = 1_792;

/** What the manifest says besides the content. */
type Facts = { readonly schema: string; readonly takenAt: string };

export interface ArchiveSource {
  readonly entry: ArchiveEntry;
  readonly details: EntryDetails;
  /** The path of the content. It can be read until the next source is requested. */
  readonly file: string | null;
  /** Further records of its extended header. */
  readonly pax?: Readonly<Record<string, string>>;
}

/** Packs a private copy of a state into an empty file, and makes that durable. */
export function writeArchive(copy: string, to: string, facts: Facts): Promise<void> {
  const isOnSameDisk = statSync(copy).dev === statSync(to).dev;
  return writeSources(() => sourcesIn(copy), to, facts, { freesSources: isOnSameDisk });
}

/**
 * Packs the sources into an archive. `sources` is read twice, because the manifest with the digest comes first. With
 * `freesSources`, they lie on the archive's disk and are deleted afterwards.
 */
export async function writeSources(
  sources: () => Iterable<ArchiveSource>,
  to: string,
  facts: Facts,
  { freesSources = false } = {},
): Promise<void> {
  const [content, size] = [new ContentDigest(), new PackedSize()];
  let holeBytes = 0;
  const meter = copyMeter('reading the data', () => sizeOf(sources()));
  for (const { entry, details, file } of sources()) {
    content.begin(entry);
    if (file === null) continue;
    const chunks = entry.size <= PIECE_BYTES ? [readFileSync(file)] : fileChunks(file, { highWaterMark: PIECE_BYTES });
    for await (const chunk of chunks) {
      content.take(chunk);
      meter(chunk.length);
      size.take(chunk);
      if (details.isSparse) holeBytes += holesIn(chunk);
    }
  }
  size.checkRoomIn(dirname(to), freesSources ? content.contentBytes - holeBytes : 0);
  const manifest = { ...facts, ...content.end(), ...(holeBytes === 0 ? {} : { holeBytes }) };
  const packed = copyMeter('packing the backup', () => manifest.contentBytes + manifest.entries * HEADER_BYTES);
  await writeEntries(to, manifest, (add) => addSources(add, sources()), packed);
}

function sizeOf(sources: Iterable<ArchiveSource>): number {
  let bytes = 0;
  for (const { entry } of sources) bytes += entry.size;
  return bytes;
}

/** Writes the manifest and the entries of `fill` into an empty file, and makes that durable. */
export async function writeEntries(
  to: string,
  manifest: Facts,
  fill: (add: AddEntry) => Promise<void>,
  meter?: CopyMeter,
): Promise<void> {
  await using archive = await open(to, constants.O_WRONLY | constants.O_NOFOLLOW);
  const tar = tarOf(async (add) => {
    const manifestHeader = { name: MANIFEST, mode: 0o600, mtime: new Date(manifest.takenAt) };
    await add(manifestHeader, `${JSON.stringify(manifest, null, 2)}\n`);
    await fill(add);
  });
  await pipeline(inPieces(tar, meter), createGzip(GZIP), (chunks: AsyncIterable<Uint8Array>) =>
    archive.writeFile(chunks),
  );
  await archive.sync();
}

export function tarHeaderOf({ entry, details, pax }: Omit<ArchiveSource, 'file'>): TarHeader {
  const { path, linkname, ...rest } = entry;
  return {
    ...rest,
    name: `${STATE}/${path}`,
    ...metadataHeader(details, pax),
    ...(linkname === null ? {} : { linkname }),
  };
}

async function addSources(add: AddEntry, sources: Iterable<ArchiveSource>): Promise<void> {
  for (const source of sources) {
    const { entry, file } = source;
    const header = tarHeaderOf(source);
    if (file === null) await add(header);
    else
      await add(
        header,
        entry.size <= PIECE_BYTES ? readFileSync(file) : fileChunks(file, { highWaterMark: PIECE_BYTES }),
      );
  }
}

/**
 * Builds an entry's tar header. The tar library writes a time as whole seconds in 31 bits. Any other goes into an
 * extended header.
 */
function metadataHeader({ mtime, mode, isSparse: hasHoles, uid, gid }: EntryDetails, extraPax: ArchiveSource['pax']) {
  const seconds = mtime.getTime() / 1_000;
  const isTimeInRange = seconds >= 0 && seconds < 2 ** 31;
  const pax = {
    ...(isTimeInRange && Number.isInteger(seconds) ? {} : { mtime: String(seconds) }),
    ...(hasHoles ? { comment: SPARSE } : {}),
    ...extraPax,
  };
  // The library replaces a mode of 0 with its default. The file-type bit prevents that, and is not written.
  const basicHeader = { mode: mode | constants.S_IFREG, mtime: isTimeInRange ? mtime : new Date(0), uid, gid };
  return Object.keys(pax).length === 0 ? basicHeader : { ...basicHeader, pax };
}

async function* inPieces(chunks: AsyncIterable<Uint8Array>, meter?: CopyMeter): AsyncGenerator<Buffer> {
  const piece: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of chunks) {
    piece.push(chunk);
    bytes += chunk.length;
    if (bytes < PIECE_BYTES) continue;
    meter?.(bytes);
    yield Buffer.concat(piece.splice(0));
    bytes = 0;
  }
  yield Buffer.concat(piece);
}

/**
 * Yields the entries of a copy. Root may pack what a workload's user has copied, so everything is pinned and no link is
 * followed.
 */
function* sourcesIn(copy: string): Generator<ArchiveSource> {
  using top = pinDirectory(copy, '.');
  if (top === null) throw new Error(`${copy} has gone`);
  for (const { name, path, status } of walk(top)) {
    if (path === '.') continue;
    using file = status.isFile() ? pinSource({ name, isForeign: true }) : null;
    const linkname = status.isSymbolicLink() ? readlinkSync(name) : null;
    const type = status.isDirectory() ? 'directory' : linkname === null ? 'file' : 'symlink';
    if (type === 'file' && file === null) throw new Error(`${path} is not a regular file`);
    const mode = keptMode(status.mode, type === 'directory');
    const entry = { path, type, mode: mode & 0o777, size: file?.status.size ?? 0, linkname } as const;
    const [uid = 0, gid = 0] = [status.uid, status.gid].map((id) => (isMapped(id) ? id % RANGE_IDS : 0));
    const details = { mtime: status.mtime, mode, isSparse: type === 'file' && isSparse(status), uid, gid };
    yield { entry, details, file: file?.path ?? null };
  }
}
