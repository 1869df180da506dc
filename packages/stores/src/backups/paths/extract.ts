// Unpacks some entries of a backup into a private directory, with their owners, modes and times.
import { linkSync, mkdirSync, symlinkSync, unlinkSync } from 'node:fs';
import { type StateContract, traitsOf } from '@idunn/config';
import { metadataIn } from '../../exact/headers.ts';
import { editedWarnings } from '../../exact/links/edited.ts';
import { linkerBack } from '../../exact/links/place.ts';
import { applyMetadata, type Metadata, makeFifo } from '../../exact/metadata.ts';
import { bytesOf, decodeName, rawPath } from '../../exact/names.ts';
import { ATTRIBUTES_LOST, writeContent } from '../../exact/unpack.ts';
import type { EntryDetails } from '../manifest.ts';
import { NOWHERE, readArchive } from '../read-archive.ts';
import { ancestorsOf } from './ancestors.ts';
import type { ContentsEntry } from './contents.ts';
import { rawPathIn } from './live.ts';

export interface Extraction {
  readonly file: string;
  /** The backup must still have this digest, by which the entries were chosen. */
  readonly digest: string;
  readonly state: StateContract;
  /** The directories above these are unpacked too. */
  readonly entries: readonly ContentsEntry[];
  /** The owner of an entry, if the backup does not have the machine's own ids. */
  readonly ownerOf: (inBackup: EntryDetails) => Pick<Metadata, 'uid' | 'gid'>;
  /** Whether a linked file is linked again, and not copied. */
  readonly linksBack: boolean;
  /** A new directory, which gets the layout of a state root. */
  readonly to: string;
}

/** Returns warnings. Throws if the backup is damaged anywhere, because only its end shows that a file is intact. */
export async function extract(extraction: Extraction): Promise<readonly string[]> {
  const { file, digest, state, entries, ownerOf, to } = extraction;
  const isExact = traitsOf(state).keepsFileOwners;
  const wanted = new Set(entries.flatMap(({ path }) => [...ancestorsOf(path), path]));
  // A hard link may name a file that is not wanted itself. That file waits in a directory of its own.
  const spares = `${to}.linked`;
  const unwanted = entries.flatMap(({ firstPath }) => (firstPath && !wanted.has(firstPath) ? firstPath : []));
  const sparePlaces = new Map(unwanted.map((path, index) => [path, Buffer.from(`${spares}/${index}`)]));
  const firstPaths = new Map(entries.map(({ path, firstPath }) => [path, firstPath]));
  const placeOf = (path: string): Buffer => sparePlaces.get(path) ?? bytesOf(`${to}/${rawPathIn(state, path)}`);

  const warnings = new Set<string>();
  function finish(path: string, details: EntryDetails): void {
    const plain = { mode: details.mode, mtimeMs: details.mtime.getTime(), attributes: new Map() };
    const metadata = isExact ? metadataIn(details) : { ...plain, ...ownerOf(details) };
    if (!applyMetadata(placeOf(path), metadata)) warnings.add(ATTRIBUTES_LOST);
  }

  const edited: string[] = [];
  const directories: (readonly [path: string, details: EntryDetails])[] = [];
  for (const directory of [to, spares]) mkdirSync(directory, { mode: 0o700 });
  const linkBack = extraction.linksBack ? linkerBack(file, to) : () => false;
  await readArchive(file, {
    isExact,
    work: 'restoring from the backup',
    begin(manifest) {
      if (manifest.digest !== digest) throw new Error('it has changed meanwhile');
      return true;
    },
    async entry(entry, details, chunks) {
      const { path, type, linkname } = entry;
      if (!wanted.has(path) && !sparePlaces.has(path)) return NOWHERE.entry(entry, details, chunks);
      const place = placeOf(path);
      if (details.linked?.isEdited === true) edited.push(path);
      if (type === 'file' && linkBack(path, details, place)) return;
      await (type === 'file' ? writeContent(place, details.isSparse, chunks) : NOWHERE.entry(entry, details, chunks));
      if (type === 'link') return linkSync(placeOf(firstPaths.get(path) ?? path), place);
      if (type === 'symlink') symlinkSync(bytesOf((isExact ? decodeName : rawPath)(linkname ?? '')), place);
      if (type === 'fifo' && !makeFifo(place)) throw new Error(`the named pipe ${path} cannot be made`);
      if (type !== 'directory') return finish(path, details);
      mkdirSync(place, { mode: 0o700 });
      directories.push([path, details]);
    },
  });
  for (const spare of sparePlaces.values()) unlinkSync(spare);
  for (const [path, details] of directories.toReversed()) finish(path, details);
  return [...warnings, ...editedWarnings(edited)];
}
