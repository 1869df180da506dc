import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { digestBytes, isErrno, messageOf, readPlainFile } from '@idunn/kernel';
import { readLinked } from '../../exact/links/in-backup.ts';
import { type BackupManifest, MANIFEST, MANIFEST_LIMIT_BYTES, manifestSchema } from '../manifest.ts';
import { type ArchiveSink, NOWHERE, parseManifest, readTar } from '../read-tar.ts';
import { readDeltas } from './deltas/read.ts';
import { LINKED_LIST, PART_LIST, partListSchema, partManifestSchema } from './layout.ts';
import { breakSeal } from './shared.ts';

/** Reads a backup in parts, and verifies all of each part. Throws with the first thing that is wrong. */
export async function readParts(directory: string, sink: ArchiveSink): Promise<BackupManifest> {
  const text = await readPlainFile(join(directory, MANIFEST), { limitBytes: MANIFEST_LIMIT_BYTES });
  if (text === null) throw new Error(`it has no ${MANIFEST}`);
  const manifest = parseManifest(text.toString(), manifestSchema);
  if (!sink.begin(manifest)) return manifest;
  const list = await readFile(join(directory, PART_LIST));
  if (digestBytes(list) !== manifest.digest)
    throw new Error(`its ${PART_LIST} has another digest than its manifest says`);
  const paths = new Set<string>();
  const directories = new Set(['.']);
  let contentBytes = 0;
  const passingOn =
    (without: ReadonlySet<string>): ArchiveSink['entry'] =>
    (entry, details, chunks) => {
      // A running program may have replaced a directory during the backup. The newer part counts, and nothing is
      // written through a link.
      if (without.has(entry.path) || paths.has(entry.path) || !directories.has(dirname(entry.path))) {
        return NOWHERE.entry(entry, details, chunks);
      }
      paths.add(entry.path);
      if (entry.type === 'directory') directories.add(entry.path);
      if (details.linked?.isEdited !== true) contentBytes += entry.size;
      if (contentBytes > manifest.contentBytes || paths.size > manifest.entries) {
        throw new Error('it holds more than the manifest says');
      }
      return sink.entry(entry, details, chunks);
    };
  const parts = partListSchema.parse(JSON.parse(list.toString()));
  const deltas = await readDeltas(directory, parts);
  for (const part of parts.filter(({ name }) => name.endsWith('.tar.gz'))) {
    const without = new Set(part.without);
    try {
      const inner = { ...NOWHERE, isExact: sink.isExact, entry: deltas.applyBefore(passingOn(without), without) };
      const { digest } = await readTar(join(directory, part.name), partManifestSchema, inner);
      if (digest !== part.digest) throw new Error(`it has another digest than ${PART_LIST} says`);
    } catch (error) {
      if (!isErrno(error, 'ENOSPC', 'EDQUOT')) breakSeal(join(directory, part.name));
      // The error keeps its code, by which the caller tells a full disk from damage.
      throw Object.assign(error as Error, { message: `${part.name}: ${messageOf(error)}` });
    }
  }
  deltas.checkApplied();
  const linked = parts.find(({ name }) => name === LINKED_LIST);
  if (linked !== undefined)
    await readLinked(directory, linked.digest, manifest.linked?.root ?? directory, passingOn(new Set()));
  return manifest;
}
