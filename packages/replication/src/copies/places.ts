import { constants, lstat, open, readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isServerKind } from '@idunn/config/traits';
import { OWN_FILES } from '@idunn/kernel/state-files';
import type { Mark } from '@idunn/region';
import { must } from './attempt.ts';
import { makePrivate, markNoteOf, readNote } from './notes.ts';
import type { CopiesOptions } from './options.ts';
import type { StorePlace } from './store-copier.ts';

export interface CopiedStore extends StorePlace {
  readonly kind: 'sqlite' | 'files';
  /** See `ServiceStores.isExact`. */
  readonly isExact?: boolean;
}

/** Where the data of one service is on this machine. */
export interface StorePlaces {
  readonly service: string;
  /** `null` if the service has no state. */
  readonly root: string | null;
  /** A private directory for the mark and for notes on work in progress. */
  readonly directory: string;
  /** A directory on the file system of `root`, so that data of any size can be moved by a rename. */
  readonly work: string;
  /** An outer store comes before those inside it. */
  readonly stores: readonly CopiedStore[];
}

export const directoryOf = ({ directory }: CopiesOptions, service: string): string =>
  join(directory, 'services', service);

export const databasesOf = ({ stores }: StorePlaces): readonly CopiedStore[] =>
  stores.filter(({ kind }) => kind === 'sqlite');

export async function placesOf(options: CopiesOptions, service: string): Promise<StorePlaces> {
  const { root, stores, filesEvery, owner, isExact } = must(await options.storesOf(service));
  const directory = directoryOf(options, service);
  await makePrivate(directory);
  if (root === null) return { service, root, directory, work: directory, stores: [] };
  const work = await workBeside(root, directory);
  const requireState = async (): Promise<void> => {
    const gone = await options.whyStateGone?.(service);
    if (gone) throw new Error(gone.reason.replace(/\.$/, ''));
  };
  const mayThin = (): boolean => options.mayThin?.(service) ?? true;
  const isArriving = (): boolean => options.isArriving?.(service) ?? false;
  const isPinned = (): boolean => options.isPinned?.(service) ?? false;
  const release = async (): Promise<string | undefined> =>
    (await readNote<{ readonly mark: Mark }>(markNoteOf(directory)))?.mark.release;
  const questions = { requireState, mayThin, isArriving, isPinned, release };
  const shared = { service, root, filesEvery, ...questions, ...(owner && { owner }), ...(isExact && { isExact }) };
  const found: CopiedStore[] = [];
  for (const { id, kind, path } of stores.toSorted((a, b) => a.path.length - b.path.length)) {
    if (isServerKind(kind)) continue;
    const inside = stores.filter((other) => !isServerKind(other.kind) && other.path.startsWith(`${path}/`));
    const inner = inside.map((other) => other.path.slice(path.length + 1));
    found.push({ ...shared, id, kind, path, inner, work: join(work, 'stores', id) });
    await makePrivate(join(work, 'stores', id));
  }
  return { service, root, directory, work, stores: found };
}

/**
 * Chooses a work directory on the root's file system: our own directory, or else one beside the root, or one inside the
 * root if that is a mount point.
 */
async function workBeside(root: string, directory: string): Promise<string> {
  const device = await deviceOf(root);
  if (device === (await deviceOf(directory))) return directory;
  const beside = join(dirname(root), `${OWN_FILES}copies-${basename(root)}`);
  const inside = join(root, `${OWN_FILES}copies`);
  const isMade = (path: string): Promise<boolean> =>
    makePrivate(path).then(
      () => true,
      () => false,
    );
  const work = device === (await deviceOf(dirname(root))) && (await isMade(beside)) ? beside : inside;
  await makePrivate(work);
  const status = await lstat(work);
  if (!status.isDirectory() || status.uid !== process.geteuid?.()) throw new Error(`${work} is not Idunn’s own`);
  return work;
}

/**
 * The device and mount id of the path, or of its nearest existing parent. The mount matters because a rename cannot
 * cross between bind mounts of one device.
 */
async function deviceOf(path: string): Promise<string> {
  try {
    await using handle = await open(path, constants.O_RDONLY | constants.O_DIRECTORY);
    const mount = /^mnt_id:\s*(\d+)/m.exec(await readFile(`/proc/self/fdinfo/${handle.fd}`, 'utf8'))?.[1];
    return `${(await handle.stat()).dev} ${mount}`;
  } catch (error) {
    if (path === dirname(path)) throw error;
    return deviceOf(dirname(path));
  }
}
