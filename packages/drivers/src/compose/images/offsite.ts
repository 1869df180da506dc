// An off-site backup holds a project's built images, so that a restore needs neither the base images nor the package
// registries of today. restic reads their layers straight from Idunn's image store, and uploads each layer once.
import { readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type Digest, messageOf, type Outcome, parseJsonOrNull } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { SNAPSHOT_IMAGES } from '@idunn/stores';
import { makeDirectory } from '@idunn/system/files';
import { z } from 'zod';
import { ImageStore } from '../../runtime/containers/store/store.ts';
import type { ComposeContext } from '../context.ts';
import type { ImageWork } from './call.ts';
import type { EngineImage } from './engine.ts';
import { loadCopy } from './in-backup.ts';
import { entrySchema, type ImageEntry, readImageList } from './list.ts';
import { imagePlaces } from './names.ts';

const [LIST, STORE] = ['built.json', 'store'];
const listSchema = z.object({
  commit: z.string(),
  /** Of the machine that built the images, in Node's words. */
  architecture: z.string(),
  images: z.record(z.string(), entrySchema),
});

interface CopyOfData {
  /** The release that a restore on a new server deploys, and its commit. */
  readonly release: Digest;
  readonly commit: string;
  readonly directory: string;
}

async function builtImages(context: ComposeContext, release: Digest): Promise<[string, ImageEntry][]> {
  const images = (await readImageList(context, release)) ?? {};
  return Object.entries(images).filter(([, { name }]) => name === null);
}

/** Whether the store has all built images of a release. Just after a deployment it may still be copying them. */
export async function hasBuiltImages(context: ComposeContext, release: Digest): Promise<boolean> {
  const store = new ImageStore(imagePlaces(context).store);
  return (await builtImages(context, release)).every(([, { id }]) => store.has(id));
}

/** Adds the built images to a copy while `use` reads it. `use` gets their paths, which lead through a link. */
export async function withBuiltImages<T>(
  context: ComposeContext,
  { release, commit, directory }: CopyOfData,
  use: (paths: readonly string[]) => Promise<T>,
): Promise<T> {
  const [folder, { store }] = [join(directory, SNAPSHOT_IMAGES), imagePlaces(context)];
  const built = await builtImages(context, release);
  if (built.length === 0) return use([]);
  await removeTree(folder);
  await makeDirectory(folder);
  try {
    const list = { commit, architecture: process.arch, images: Object.fromEntries(built) };
    await writeFile(join(folder, LIST), `${JSON.stringify(list, null, 2)}\n`);
    await symlink(store, join(folder, STORE));
    const files = new Set(built.flatMap(([, { id }]) => new ImageStore(store).filesOf(id)));
    const paths = [LIST, ...[...files].map((file) => join(STORE, file))];
    return await use(paths.map((path) => join(SNAPSHOT_IMAGES, path)));
  } finally {
    await removeTree(folder);
  }
}

/** What a build depends on besides the commit. */
export interface BuildInputs extends Pick<ImageEntry, 'args' | 'uploads'> {
  readonly service: string;
}

/**
 * Loads the image that a restore has brought into `root`. Returns `null` if it brought none that was built from this
 * commit with these inputs. Only files from the bucket get there, and never an uploaded backup (I11).
 */
export async function loadBuiltImage(
  work: ImageWork,
  { root, commit }: { readonly root: string; readonly commit: string },
  { service, args, uploads = {} }: BuildInputs,
): Promise<Outcome<EngineImage> | null> {
  const folder = join(root, SNAPSHOT_IMAGES);
  const list = listSchema.safeParse(parseJsonOrNull(await readFile(join(folder, LIST), 'utf8').catch(() => ''))).data;
  // Docker would load the image of another architecture, but could not run it.
  const entry = list?.commit === commit && list.architecture === process.arch ? list.images[service] : undefined;
  if (entry === undefined || entry.args !== args || !isDeepStrictEqual(entry.uploads ?? {}, uploads)) return null;
  const archive = await new ImageStore(join(folder, STORE)).archive(entry.id).catch((error: unknown) => {
    work.line(`The backup’s image of ${service} cannot be read: ${messageOf(error)}.`);
    return null;
  });
  return archive && loadCopy(work, `the image of ${service}`, archive);
}
