import { freeBytesAt, type Refusal, refusal } from '@idunn/kernel';
import { makeDirectory } from '@idunn/system/files';
import { RESERVE_BYTES } from '../copy/stores.ts';

export const noRoom = (reason: string): Refusal =>
  refusal('backup-no-space', reason, { remedy: 'Make room on the disk of the database server.' });

/** Makes the private directory for a dump. The server may share its disk, and stops when that is full. */
export async function whyNoRoomForDump(directory: string, bytes: number): Promise<Refusal | null> {
  await makeDirectory(directory);
  if (bytes + RESERVE_BYTES <= (await freeBytesAt(directory))) return null;
  return refusal(
    'backup-no-space',
    `The tables have ${bytes} bytes, more than is free for their dump in ${directory}.`,
  );
}
