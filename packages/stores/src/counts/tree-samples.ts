// Samples the folders that are too large to count. An uneven tree gives a poor estimate, so one is used only once many
// of the sampled files have vanished.
import { lstat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { pinDirectory } from '@idunn/kernel/state-files';
import { readable } from '../exact/names.ts';
import { type Estimate, fromSample, type SampledPart, spreadOver } from './estimates.ts';
import { type ListingOrders, listFolder, pinInner } from './listing.ts';
import { DEPTH_LIMIT, type NamedFolder } from './tree.ts';

/** How many ways down from its top a folder's sample takes. The folders of a root share a number. */
const DESCENTS = { root: 2_048, most: 256, least: 16 } as const;
/** With this share of its sampled files gone, a folder is drained: they are deleted, or have moved. */
const DRAINED_SHARE = 1 / 3;

/** The files that a sample has seen in one folder. `paths` are some of them, and begin below the root. */
interface SampledFolder extends SampledPart {
  readonly paths: readonly string[];
}

export interface FolderSample extends Estimate {
  readonly draws: readonly SampledFolder[];
}

/** A root's directory. `inFull` ends the sampling. */
type SampledRoot = ListingOrders & Readonly<{ base: string; path: string }>;

/** Samples the folders in their order, as far as time allows. One that cannot be read has no sample. */
export async function sampleFolders(
  root: SampledRoot,
  folders: readonly NamedFolder[],
): Promise<ReadonlyMap<string, FolderSample>> {
  const descents = Math.min(DESCENTS.most, Math.max(DESCENTS.least, DESCENTS.root / folders.length));
  const samples = new Map<string, FolderSample>();
  for (const folder of folders) {
    const draws = await drawFrom(root, folder, descents).catch(() => null);
    if (draws !== null) samples.set(folder.size.name, { ...fromSample(draws), draws });
  }
  return samples;
}

async function drawFrom(root: SampledRoot, top: NamedFolder, allDescents: number): Promise<readonly SampledFolder[]> {
  const draws: SampledFolder[] = [];
  async function descend(directory: string, path: string, way: Way): Promise<void> {
    const { depth, descents, weight, seed } = way;
    const { files, further, folders } = await listFolder(directory, path, root);
    root.inFull.throwIfAborted();
    const pathOf = (name: string): string => join(path, readable(name));
    const own = files.filter((name) => root.isGiven?.(pathOf(name)) !== true);
    draws.push({ count: own.length + further, weight, paths: spreadOver(own, descents, seed).map(pathOf) });

    const picked = top.hasSubfolders && depth < DEPTH_LIMIT ? spreadOver(folders, descents, seed) : [];
    for (const name of picked) {
      await using inner = await pinInner(directory, name);
      const share = { descents: descents / picked.length, weight: (weight * folders.length) / picked.length };
      if (inner?.status.isDirectory())
        await descend(inner.path, pathOf(name), { ...share, depth: depth + 1, seed: crc32(name, seed) });
    }
  }
  using directory = pinDirectory(root.base, join(root.path, top.path));
  if (directory === null) throw new Error('it is gone');
  await descend(directory.path, top.path, { depth: 0, descents: allDescents, weight: 1, seed: 1 });
  return draws;
}

/** `seed` depends only on the names below the sampled folder, so a renamed folder gives the same sample. */
type Way = Readonly<{ depth: number; descents: number; weight: number; seed: number }>;

/** The names of the sampled folders that are drained now. */
export async function drainedAmong(
  root: Pick<SampledRoot, 'base' | 'path'>,
  samples: ReadonlyMap<string, FolderSample>,
): Promise<ReadonlySet<string>> {
  async function find(path: string): Promise<boolean> {
    using parent = pinDirectory(root.base, join(root.path, dirname(path)));
    return parent !== null && (await lstat(`${parent.path}/${basename(path)}`)).isFile();
  }
  const drained = new Set<string>();
  for (const [name, { estimate, draws }] of samples) {
    let vanished = 0;
    for (const { count, weight, paths } of draws)
      for (const path of paths) if (!(await find(path).catch(() => false))) vanished += (count * weight) / paths.length;
    if (vanished > DRAINED_SHARE * estimate) drained.add(name);
  }
  return drained;
}
