import { join } from 'node:path';
import { z } from 'zod';
import { type BackupManifest, manifestSchema } from '../manifest.ts';
import { DELTA_LIST } from './deltas/format.ts';

/*
 * A backup in parts is a directory that needs nothing outside it:
 *
 *   backup.json      the manifest of the whole. Its digest is that of parts.json.
 *   parts.json       the archives with their digests, and the entries of each that do not belong to this backup.
 *   changes.tar.gz   whatever no shared part holds.
 *   ID.tar.gz        the shared parts: hard links to archives of plain files, which never change.
 *   deltas.json      and ID.blocks: the blocks in which a project's large files differ from those in the shared parts.
 *   linked.json.gz   and linked/: the files of a project's large folders, unpacked. Backups share those too.
 *
 * The file system counts the links, so deleting one backup cannot harm another.
 */
export const PARTS_ENDING = '.parts';
export const PART_LIST = 'parts.json';
export const CHANGES = 'changes.tar.gz';
export const LINKED_LIST = 'linked.json.gz';
export const LINKED_TREE = 'linked';
export const PART_SCHEMA = 'idunn.backup-part/v1';
/** In a scratch directory: the entries that the archiver chose for the copier. */
export const LISTING = 'listing.json';

/** A part has its own schema, so that no version of Idunn restores it as if it were the whole state. */
export const partManifestSchema = manifestSchema
  .pick({ takenAt: true, entries: true, contentBytes: true, holeBytes: true, digest: true })
  .extend({ schema: z.literal(PART_SCHEMA) });

/** The parts of a backup, newest first. Each entry comes from one part, and its parent from that or an earlier one. */
export const partListSchema = z.array(
  z.object({
    name: z
      .string()
      .regex(/^[\w-]+\.tar\.gz$/)
      .or(z.literal([DELTA_LIST, LINKED_LIST])),
    digest: z.string(),
    without: z.array(z.string()),
  }),
);

export type PartManifest = z.infer<typeof partManifestSchema>;
export type PartList = z.infer<typeof partListSchema>;

/** Where a target's shared parts wait for its next backup. Nothing is lost if this directory is deleted. */
export const sharedIn = (directory: string, { fleet, target }: Pick<BackupManifest, 'fleet' | 'target'>): string =>
  join(directory, `.${fleet}_${target}.shared`);

/** The path that a backup has instead of `file` if it is in parts. */
export const inParts = (file: string): string => `${file.replace(/\.tar\.gz$/, '')}${PARTS_ENDING}`;
