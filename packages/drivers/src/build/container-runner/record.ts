import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { makeDirectory, placePrivate, removeEmpty, unlinkIfThere } from '@idunn/system/files';

/**
 * An empty directory and an empty file which record that a stage may have a container. They are created before the
 * container and removed after it.
 */
type StageRecord = Readonly<Record<'directory' | 'file', string>>;

const recordIn = (stage: string): StageRecord => ({
  directory: join(stage, 'container'),
  file: join(stage, 'container.file'),
});

/** Whether the stage may still have a container. Without the record, it has none. */
export const hasRecord = (stage: string): boolean => existsSync(recordIn(stage).directory);

/**
 * The empty directory and file also mask hidden paths. A tmpfs would not work, because Podman copies the masked content
 * into it.
 */
export async function makeRecord(stage: string): Promise<StageRecord> {
  const record = recordIn(stage);
  await makeDirectory(record.directory);
  await placePrivate(record.file, '');
  return record;
}

export async function removeRecord(stage: string): Promise<void> {
  const { directory, file } = recordIn(stage);
  await unlinkIfThere(file);
  await removeEmpty(directory);
}
