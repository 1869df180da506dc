import { createReadStream } from 'node:fs';
import { dirname } from 'node:path';
import { pipeline } from 'node:stream';
import { text } from 'node:stream/consumers';
import { createGunzip } from 'node:zlib';
import { tarEntries } from '@idunn/release/tar';
import type { Header } from 'tar-stream';
import { keptMode } from '../copy/copy-file.ts';
import {
  type ArchiveEntry,
  type BackupManifest,
  ContentDigest,
  type EntryDetails,
  isInside,
  MANIFEST,
  MANIFEST_LIMIT_BYTES,
  manifestSchema,
  SPARSE,
  STATE,
} from './manifest.ts';

/** Where the content of a backup goes. */
export interface ArchiveSink {
  /** Called before any entry. False ends the reading. */
  begin(manifest: BackupManifest): boolean;
  /** Must consume all chunks. An entry's parent directory always comes first. */
  entry(entry: ArchiveEntry, details: EntryDetails, chunks: AsyncIterable<Uint8Array>): Promise<void>;
}

/** A sink that discards everything. */
export const NOWHERE: ArchiveSink = {
  begin: () => true,
  async entry(_entry, _details, chunks) {
    for await (const chunk of chunks) void chunk;
  },
};

/** Reads only the manifest, without verifying the content. Throws if there is none. */
export const readManifest = (file: string): Promise<BackupManifest> =>
  readArchive(file, { ...NOWHERE, begin: () => false });

/** Reads a backup and compares its content with its manifest. Throws with the first thing that is wrong. */
export async function readArchive(file: string, sink: ArchiveSink): Promise<BackupManifest> {
  // The callback ignores an error, because the loop below receives it.
  const tar = pipeline(createReadStream(file), createGunzip({ chunkSize: 131_072 }), () => {});
  const content = new ContentDigest();
  const directories = new Set(['.']);
  let manifest: BackupManifest | null = null;
  for await (const stream of tarEntries(tar)) {
    const chunks = stream as AsyncIterable<Uint8Array>;
    if (manifest === null) {
      manifest = await manifestIn(stream.header, chunks);
      if (!sink.begin(manifest)) return manifest;
      continue;
    }
    const entry = entryOf(stream.header);
    // Requiring a real parent directory prevents writing through a link.
    if (!directories.has(dirname(entry.path))) throw new Error(`${entry.path} lies in no directory of the backup`);
    if (entry.type === 'directory') directories.add(entry.path);
    content.begin(entry);
    if (content.contentBytes > manifest.contentBytes || content.entries > manifest.entries) {
      throw new Error('it holds more than its manifest says');
    }
    await sink.entry(entry, detailsOf(stream.header), digested(chunks, content));
  }
  if (manifest === null) throw new Error('it is empty');
  if (content.end().digest !== manifest.digest)
    throw new Error('its content has another digest than its manifest says');
  return manifest;
}

async function manifestIn({ name, size }: Header, chunks: AsyncIterable<Uint8Array>): Promise<BackupManifest> {
  if (name !== MANIFEST || size > MANIFEST_LIMIT_BYTES) throw new Error(`it does not begin with ${MANIFEST}`);
  const parsed = manifestSchema.safeParse(JSON.parse(await text(chunks)));
  if (!parsed.success) throw new Error(`its ${MANIFEST} is not an idunn.backup-manifest/v1`);
  return parsed.data;
}

function entryOf({ name, type, mode, size, linkname }: Header): ArchiveEntry {
  const path = name.slice(STATE.length + 1).replace(/\/$/, '');
  if (!name.startsWith(`${STATE}/`) || !isInside(path)) throw new Error(`${name} lies outside ${STATE}/`);
  if (type !== 'file' && type !== 'directory' && type !== 'symlink') throw new Error(`${name} is a ${type}`);
  const aim = type === 'symlink' ? (linkname ?? '') : null;
  return { path, type, mode: mode & 0o777, size: type === 'file' ? size : 0, linkname: aim };
}

/** The tar library does not apply the time of an extended header. */
function detailsOf({ mtime, mode, type, pax }: Header): EntryDetails {
  const extended = (pax ?? {}) as { readonly mtime?: string; readonly comment?: string };
  const exact = new Date(Math.round(Number(extended.mtime) * 1_000));
  return {
    mtime: Number.isNaN(exact.getTime()) ? mtime : exact,
    mode: keptMode(mode, type === 'directory'),
    isSparse: extended.comment === SPARSE,
  };
}

async function* digested(chunks: AsyncIterable<Uint8Array>, content: ContentDigest): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    content.take(chunk);
    yield chunk;
  }
}
