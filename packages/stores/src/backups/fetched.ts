// A project's off-site backup that restic has restored as plain files into the state root. A restore renames those
// files into place, so it needs room for the data only once.
import { lstat, readFile, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { PROJECT_STORE, type StateContract, traitsOf } from '@idunn/config';
import { digestBytes, isErrno, messageOf, type Outcome, ok, refusal, refused, syncToDisk } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { isThere, OWN_FILES } from '@idunn/kernel/state-files';
import { type BackupManifest, manifestSchema } from './manifest.ts';
import { schemaIn } from './schema-in.ts';

type Rooted = Pick<StateContract, 'root'>;

/** The manifest of a snapshot, without the fields about its content. No store may have a name like this one. */
export const SNAPSHOT_FACTS = `${OWN_FILES}backup.json`;
/** A project's built images. The folder has this name in a snapshot, and in the state root after a restore. */
export const SNAPSHOT_IMAGES = `${OWN_FILES}images`;

/** The directory for fetched files. No container can write there, so their owners and modes can be trusted. */
export const fetchedIn = ({ root }: Rooted): string => join(root, `${OWN_FILES}fetched`);

export const isFetched = (file: string, state: StateContract): boolean =>
  traitsOf(state).hasPlainCopy && dirname(file) === fetchedIn(state) && !file.endsWith('.tar.gz');

/** Checks that fetched files fit the state. restic has already compared their content with its hashes. */
export async function verifyFetched(
  directory: string,
  state: StateContract,
  fromService: string | undefined,
): Promise<Outcome<BackupManifest>> {
  try {
    const text = await readFile(join(directory, SNAPSHOT_FACTS), 'utf8');
    const content = { entries: 0, contentBytes: 0, digest: digestBytes(text) };
    const manifest = manifestSchema.parse({ ...JSON.parse(text), ...content });
    if (!(await lstat(join(directory, PROJECT_STORE.path))).isDirectory()) throw new Error('its data is no directory');
    // Imported late, because the daemon does not load the archiver's code otherwise.
    const { whyUnfit } = await import('./unpack.ts');
    const unfit = whyUnfit(manifest, state, fromService);
    return unfit === null ? ok({ ...manifest, stateSchema: schemaIn(state, manifest) }) : refused(unfit);
  } catch (error) {
    const remedy = 'Run idunn offsite restore again, which fetches it anew.';
    return refused(refusal('backup-unreadable', `${directory} is not whole: ${messageOf(error)}.`, { remedy }));
  }
}

/** Moves fetched files, which must be on the disk already, among the new stores in `to`. */
export async function takeFetched(directory: string, state: Rooted, to: string): Promise<void> {
  if (isThere(join(directory, SNAPSHOT_IMAGES))) {
    await removeTree(join(state.root, SNAPSHOT_IMAGES));
    await rename(join(directory, SNAPSHOT_IMAGES), join(state.root, SNAPSHOT_IMAGES));
  }
  await rename(join(directory, PROJECT_STORE.path), join(to, PROJECT_STORE.path));
  await syncToDisk(to);
}

/** Takes back the data that a killed daemon has moved to `from`, so that its restore can begin again. */
export async function returnFetched(directory: string, from: string): Promise<void> {
  const [taken, place] = [join(from, PROJECT_STORE.path), join(directory, PROJECT_STORE.path)];
  if (isThere(taken) && isThere(directory) && !isThere(place)) await rename(taken, place);
}

/**
 * Deletes a directory for fetched files. It loses its name first, because a repeated command or a restore that still
 * runs would take half-deleted files for a whole backup.
 */
export async function discardFetched(place: string): Promise<void> {
  const discarded = `${place}-discarded`;
  await removeTree(discarded);
  try {
    await rename(place, discarded);
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return;
    throw error;
  }
  await syncToDisk(dirname(place));
  await removeTree(discarded);
}
