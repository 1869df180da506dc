import { stat } from 'node:fs/promises';
import { type CopyMeter, copyMeter } from '@idunn/kernel/helper';
import { type BackupManifest, manifestSchema } from './manifest.ts';
import { readParts } from './parts/read-parts.ts';
import { type ArchiveSink, NOWHERE, readTar } from './read-tar.ts';

export { NOWHERE };

/** Reads only the manifest, without verifying the content. Throws if there is none. */
export const readManifest = (file: string): Promise<BackupManifest> =>
  readArchive(file, { ...NOWHERE, begin: () => false });

/** Reads a backup, in one file or in parts, and compares its content with its manifest. Throws if they differ. */
export async function readArchive(file: string, sink: ArchiveSink): Promise<BackupManifest> {
  const metered = withMeter(sink);
  return (await stat(file)).isDirectory() ? readParts(file, metered) : readTar(file, manifestSchema, metered);
}

function withMeter(sink: ArchiveSink): ArchiveSink {
  let meter: CopyMeter = () => {};
  async function* counted(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      meter(chunk.length);
      yield chunk;
    }
  }
  return {
    isExact: sink.isExact,
    begin(manifest) {
      meter = copyMeter(sink.work ?? 'unpacking the backup', () => manifest.contentBytes);
      return sink.begin(manifest);
    },
    entry: (entry, details, chunks) => sink.entry(entry, details, counted(chunks)),
  };
}
