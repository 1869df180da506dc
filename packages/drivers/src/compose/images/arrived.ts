// On the machine that pulled an image, Docker's tag names it. On another member of a region, that tag may name an
// older image, or none. A deployment there must still keep the live image, or it would downgrade a database.
import { join } from 'node:path';
import type { Digest } from '@idunn/kernel';
import { writeDurably } from '@idunn/release';
import { makeDirectory, readOwnIfThere } from '@idunn/system/files';
import { hexOf } from '../../runtime/containers/store/blobs.ts';
import type { ComposeContext } from '../context.ts';
import { imagePlaces } from './names.ts';

type Machine = Pick<ComposeContext, 'directories'>;

const noteFile = (machine: Machine, id: Digest): string => join(imagePlaces(machine).arrived, hexOf(id));

/** Notes that the image `id` has come from another member, and which image its tag names here. */
export async function noteArrival(machine: Machine, id: Digest, tagged: Digest): Promise<void> {
  await makeDirectory(imagePlaces(machine).arrived);
  await writeDurably(noteFile(machine, id), tagged, 0o600);
}

/** Whether the image `id` has come from another member, and nobody has given its tag to a third image since. */
export function outranksTag(machine: Machine, id: Digest, tagged: Digest | undefined): boolean {
  const noted = readOwnIfThere(noteFile(machine, id));
  return noted !== null && [undefined, id, noted].includes(tagged);
}
