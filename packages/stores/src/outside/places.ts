// The list of a project's outside places. The Compose driver writes it before each copy and each restore.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PROJECT_STORE, type StateContract } from '@idunn/config';
import { isErrno } from '@idunn/kernel';
import { OWN_FILES } from '@idunn/kernel/state-files';
import { z } from 'zod';
import { OUTSIDE, placeOfEntry } from './names.ts';

const placeSchema = z.object({
  /** An absolute path as the compose file writes it, or a volume's name in Docker. */
  name: z.string(),
  /** Its real path on this machine. `null` if Idunn must not or cannot touch it. */
  source: z.string().nullable(),
  /** Why copies leave it out, as the end of a sentence that begins with "it". */
  leftOut: z.string().exactOptional(),
  /** The operator has consented to that. */
  isExcluded: z.literal(true).exactOptional(),
});

/** A folder, a file or a volume that a project writes, and that lies outside its state root. */
export type OutsidePlace = z.infer<typeof placeSchema>;

type Rooted = Pick<StateContract, 'root'>;

export const placesFile = ({ root }: Rooted): string => join(root, `${OWN_FILES}outside.json`);

/** Returns `null` if the project has no such places, or if the driver has not looked for them yet. */
export function readPlaces(state: Rooted): readonly OutsidePlace[] | null {
  try {
    return z.array(placeSchema).parse(JSON.parse(readFileSync(placesFile(state), 'utf8')));
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return null;
    throw error;
  }
}

/** `OUTSIDE` as a path of a backup. */
export const OUTSIDE_AREA = `${PROJECT_STORE.path}/${OUTSIDE}`;

/** Splits a path of a backup into its place's name and the rest, which is empty or begins with a slash. */
export function inPlace(path: string): { readonly name: string; readonly rest: string } | null {
  if (!path.startsWith(`${OUTSIDE_AREA}/`)) return null;
  const [entry = '', ...below] = path.slice(OUTSIDE_AREA.length + 1).split('/');
  return { name: placeOfEntry(entry), rest: ['', ...below].join('/') };
}
