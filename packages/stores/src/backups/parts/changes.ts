// The archiver's work for one backup in parts. The service may be stopped meanwhile.
import { readFileSync, writeFileSync } from 'node:fs';
import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { digestBytes, syncToDisk } from '@idunn/kernel';
import { type BackupFacts, type BackupManifest, MANIFEST } from '../manifest.ts';
import { NOWHERE, readTar } from '../read-tar.ts';
import { writeArchive } from '../write-archive.ts';
import {
  CHANGES,
  LISTING,
  PART_LIST,
  PART_SCHEMA,
  type PartList,
  type PartManifest,
  partManifestSchema,
} from './layout.ts';
import { ChosenEntries, isDirectory, isSame, type ScannedState, scan } from './scan.ts';
import { type IndexEntry, linkOrCopy, readShared } from './shared.ts';

const UNCHANGED = 'unchanged.json';

export interface PartsOrders {
  readonly state: ScannedState;
  /** The directory of the shared parts. */
  readonly shared: string;
  /** A private directory, for the files that one step leaves to the next. */
  readonly work: string;
  /**
   * Set for a rehearsal's backup. It is not kept and may lie on another disk than the parts, so symbolic links to them
   * are enough.
   */
  readonly isRehearsed?: boolean;
}

interface Unchanged {
  readonly parts: PartList;
  readonly entries: number;
  readonly contentBytes: number;
  readonly holeBytes: number;
}

/** Compares the state with the shared parts, and lists in `work` what they lack. `none`: no part is of use. */
export function findChanges({ state, shared, work }: PartsOrders): 'changed' | 'none' {
  const parts = readShared(shared);
  const known = new Map<string, IndexEntry>();
  for (const part of parts.toReversed()) for (const entry of part.entries) known.set(entry[0], entry);
  const selection = new ChosenEntries(state.stores);
  const used = new Set<IndexEntry>();
  scan(state, {
    plain(path, stamp) {
      const entry = known.get(path);
      if (entry !== undefined && isSame(stamp, entry[1])) used.add(entry);
      else selection.add(path, stamp);
    },
    other: (path) => selection.addWhole(path),
  });
  const unchanged = { parts: [] as PartList, entries: 0, contentBytes: 0, holeBytes: 0 };
  for (const { name, digest, holeBytes, entries } of parts) {
    const without: string[] = [];
    let outdatedBytes = 0;
    for (const entry of entries) {
      const [path, stamp] = entry;
      if (used.has(entry) && !(isDirectory(stamp) && selection.hasDirectory(path))) {
        unchanged.entries += 1;
        unchanged.contentBytes += stamp[1];
      } else {
        without.push(path);
        outdatedBytes += stamp[1];
      }
    }
    // The holes may all lie in outdated files, and a restore must not count on too many.
    unchanged.holeBytes += Math.max(0, holeBytes - outdatedBytes);
    if (without.length < entries.length) unchanged.parts.push({ name, digest, without });
  }
  if (unchanged.parts.length === 0) return 'none';
  writeFileSync(join(work, UNCHANGED), JSON.stringify(unchanged));
  writeFileSync(join(work, LISTING), JSON.stringify(selection.listing));
  return 'changed';
}

/** Fills the empty directory `draft` with a durable backup: the copy of the changes, and links to the shared parts. */
export async function packChanges(
  { shared, work, isRehearsed = false }: PartsOrders,
  copy: string,
  draft: string,
  facts: BackupFacts,
): Promise<BackupManifest> {
  const unchanged = JSON.parse(readFileSync(join(work, UNCHANGED), 'utf8')) as Unchanged;
  const changes = await writePart(copy, join(draft, CHANGES), facts.takenAt);
  for (const { name } of unchanged.parts) {
    const from = join(shared, name);
    const to = join(draft, name);
    await (isRehearsed ? symlink(from, to) : linkOrCopy(from, to));
  }
  const parts: PartList = [{ name: CHANGES, digest: changes.digest, without: [] }, ...unchanged.parts];
  const list = `${JSON.stringify(parts, null, 2)}\n`;
  const holeBytes = (changes.holeBytes ?? 0) + unchanged.holeBytes;
  const manifest = {
    ...facts,
    entries: changes.entries + unchanged.entries,
    contentBytes: changes.contentBytes + unchanged.contentBytes,
    ...(holeBytes > 0 && { holeBytes }),
    digest: digestBytes(list),
  };
  const durably = { mode: 0o600, flush: true };
  await Promise.all([
    writeFile(join(draft, PART_LIST), list, durably),
    writeFile(join(draft, MANIFEST), `${JSON.stringify(manifest, null, 2)}\n`, durably),
  ]);
  await syncToDisk(draft);
  return manifest;
}

/** Packs a private copy into a new file, and reads that back. */
export async function writePart(copy: string, file: string, takenAt: string): Promise<PartManifest> {
  await writeFile(file, '', { flag: 'wx', mode: 0o600 });
  await writeArchive(copy, file, { schema: PART_SCHEMA, takenAt });
  return readTar<PartManifest>(file, partManifestSchema, NOWHERE);
}
