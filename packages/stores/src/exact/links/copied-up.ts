import { dirname, join } from 'node:path';
import { statusOf } from '../entries.ts';
import { metadataOf } from '../metadata.ts';
import { bytesOf, type RawPath, rawPath } from '../names.ts';
import { walkTree } from '../walk.ts';
import { isSameFile } from './own-file.ts';

/** The layers of a mounted overlay lie beside it, under these names. */
export const [LOWER, UPPER] = ['lower', 'upper'];
const [ORIGIN, ONLY_METADATA] = ['trusted.overlay.origin', 'trusted.overlay.metacopy'];

/** Yields the hard links to files in `live` that a program has changed in place through the mounted overlay. */
export function* editedInLayers(data: string, live: string): Generator<RawPath> {
  const lower = rawPath(join(dirname(data), LOWER));
  for (const { path: inUpper, file, status } of walkTree(dirname(data), UPPER)) {
    if (!status.isFile()) continue;
    // A file that has replaced another has no origin.
    const { attributes } = metadataOf(file, status);
    if (!attributes.has(ORIGIN) || attributes.has(ONLY_METADATA)) continue;
    const path = inUpper.slice(UPPER.length);
    const original = statusOf(bytesOf(lower + path));
    if (original === undefined || !isSameFile(statusOf(bytesOf(rawPath(live) + path)), original)) continue;
    // A file is copied up when it is opened for writing, even if nothing is written.
    if (original.size !== status.size || original.mtimeMs !== status.mtimeMs) yield path;
  }
}
