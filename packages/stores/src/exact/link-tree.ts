import { linkSync, mkdirSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { applyMetadata, type Metadata, metadataOf } from './metadata.ts';
import { bytesOf, rawPath } from './names.ts';
import { walkTree } from './walk.ts';

/**
 * Makes `to`, a new directory whose files are hard links to those of `from`. Nothing may change `from` meanwhile. A
 * later mirror into `from` leaves `to` as it is, because a mirror never writes into a file with several names.
 */
export function linkTree(from: string, to: string): void {
  const directories: (readonly [place: Buffer, Metadata])[] = [];
  const topLength = rawPath(basename(from)).length;
  for (const { path, file, status } of walkTree(dirname(from), basename(from))) {
    const place = bytesOf(rawPath(to) + path.slice(topLength));
    if (status.isDirectory()) {
      mkdirSync(place, { mode: 0o700 });
      directories.push([place, metadataOf(file, status)]);
    } else linkSync(file, place);
  }
  // A new entry moves its directory's time, so the directories get their metadata last.
  for (const [place, metadata] of directories.toReversed()) applyMetadata(place, metadata);
}
