import { join } from 'node:path';
import { namesIn, unlinkIfThere } from '@idunn/system/files';
import { DIGESTS_ENDING } from './deltas/digests.ts';
import { isDeltaFile } from './deltas/format.ts';
import { INDEX_ENDING } from './shared.ts';

/** Deletes the files that a failed packing has left in the backup's directory `file`, and among the shared parts. */
export async function dropUnfinishedParts({ file, shared }: { file: string; shared: string }): Promise<void> {
  for (const directory of [file, shared]) {
    const names = await namesIn(directory);
    const isUnfinished = (name: string): boolean => name.endsWith('.tar.gz') && !names.includes(name + INDEX_ENDING);
    for (const name of names.filter(isUnfinished)) {
      await unlinkIfThere(join(directory, name + DIGESTS_ENDING));
      await unlinkIfThere(join(directory, name));
    }
  }
  for (const name of (await namesIn(file)).filter(isDeltaFile)) await unlinkIfThere(join(file, name));
}
