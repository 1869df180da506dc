import { stat } from 'node:fs/promises';
import { type BackupManifest, manifestSchema } from './manifest.ts';
import { readParts } from './parts/read-parts.ts';
import { type ArchiveSink, NOWHERE, readTar } from './read-tar.ts';

export { NOWHERE };

/** Reads only the manifest, without verifying the content. Throws if there is none. */
export const readManifest = (file: string): Promise<BackupManifest> =>
  readArchive(file, { ...NOWHERE, begin: () => false });

/** Reads a backup, in one file or in parts, and compares its content with its manifest. Throws if they differ. */
export const readArchive = async (file: string, sink: ArchiveSink): Promise<BackupManifest> =>
  (await stat(file)).isDirectory() ? readParts(file, sink) : readTar(file, manifestSchema, sink);
