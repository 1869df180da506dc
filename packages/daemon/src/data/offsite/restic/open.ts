import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { provideRestic } from '@idunn/release';
import type { OffsiteBucket } from '../bucket.ts';
import { REPOSITORIES } from '../places/port.ts';
import { ResticRepository } from './repository.ts';

/** The name begins with a dot, so that the fleet's backup leaves this directory out. */
export const resticHome = (directory: string): string => join(directory, '.restic');

export const inventoryFile = (state: string): string => join(resticHome(state), 'inventory.json');

/** The fleet's backup includes this file, so that a restored server goes on with the same key. */
export const passwordFile = (state: string): string => join(state, 'keys', 'offsite-restic');

export const readPassword = (state: string): Promise<Outcome<string>> =>
  readFile(passwordFile(state), 'utf8').then(
    (text) => ok(text.trim()),
    () => {
      const remedy = 'Run idunn offsite init URL --format restic --key FILE.';
      return refused(refusal('offsite-key-needed', 'The server has no password for restic.', { remedy }));
    },
  );

export interface RepositoryOrder {
  /** The machine that writes to the repository, as `FLEET/MACHINE`. */
  readonly source: string;
  readonly home: string;
  readonly password: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** Installs restic if it is missing. The repository can be used while the bucket is open. */
export async function openRepository(
  bucket: Pick<OffsiteBucket, 'place'>,
  { source, home, password, environment }: RepositoryOrder,
  signal?: AbortSignal,
): Promise<Outcome<ResticRepository>> {
  const program = await provideRestic(home, environment, signal);
  if (!program.ok) return program;
  const location = await bucket.place.locate(`${REPOSITORIES}/${source}`);
  return location.ok
    ? ok(new ResticRepository({ program: program.value, home, location: location.value, password }))
    : location;
}
