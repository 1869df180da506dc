import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { AnyPlan, ArtifactFile, SealedRelease } from '@idunn/config';
import { type Digest, digestJson, isDigest } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { z } from 'zod';
import type { DigestMemo } from '../adapters/digest-memo.ts';
import { absentAsNull, namesIfDirectory, readSmall, removeTree, writeSmall } from '../adapters/files.ts';
import { giveWay } from '../adapters/give-way.ts';
import { releaseDirectory } from '../adapters/release-store.ts';
import type { StageId } from '../ports/source-port.ts';
import { stagePaths } from '../source/stage-paths.ts';
import { obstacleAbove } from './listing.ts';
import { toolsOf } from './tools.ts';

const recordSchema = z.object({
  key: z.string(),
  release: z.custom<Digest>((text) => typeof text === 'string' && isDigest(text)),
  /** The commit that the steps ran for. */
  commit: z.string(),
  contacted: z.record(z.string(), z.array(z.string()).readonly()),
  images: z.array(z.string()).readonly(),
});
export type LastBuild = z.infer<typeof recordSchema>;

const COMMIT_VARIABLES = ['IDUNN_COMMIT', 'SOURCE_COMMIT'];
/** The length to which Git shortens a commit id. */
const SHORT_ID = 7;

export const lastBuildFile = (cache: string, target: string): string => join(cache, 'last-builds', target);

export type LastBuilds = ReturnType<typeof createLastBuilds>;

/** Remembers what each target's last build was made from. That build's release is kept, and supplies its files. */
export function createLastBuilds(directories: Record<'cache' | 'stages' | 'releases', string>, digests: DigestMemo) {
  const targets = (): Promise<string[]> => namesIfDirectory(lastBuildFile(directories.cache, '.'));
  const read = (target: string): Promise<LastBuild | null> =>
    readFile(lastBuildFile(directories.cache, target), 'utf8')
      .then((text) => recordSchema.parse(JSON.parse(text)))
      .catch(() => null);
  return {
    read,
    releases: async () => (await Promise.all((await targets()).map(read))).flatMap((last) => last?.release ?? []),
    forgetAll: () => removeTree(lastBuildFile(directories.cache, '.')),

    async write(target: string, last: LastBuild): Promise<void> {
      await mkdir(lastBuildFile(directories.cache, '.'), { recursive: true, mode: 0o700 });
      await writeFile(lastBuildFile(directories.cache, target), JSON.stringify(last));
    },

    /** The digest of everything that the steps are given, except the recipe's file and the commit's id. */
    async keyOf(plan: AnyPlan, sources: readonly ArtifactFile[]): Promise<Digest> {
      const runners = Object.entries(plan.runners).map(async ([profile, grant]) => {
        return { profile, grant: { ...grant, limits: null }, tools: await toolsOf(grant, digests) };
      });
      return digestJson({
        sources: sources.filter(({ path }) => path !== plan.source.recipePath),
        steps: plan.steps.map((step) => ({ ...step, timeoutMs: null, outputLimitBytes: null })),
        runners: await Promise.all(runners),
        inputs: plan.inputs,
        artifacts: plan.artifacts,
        clearedBy: plan.cacheClearedBy ?? null,
      });
    },

    /**
     * Whether the build may contain its commit's id. It searches the steps and sources for the commit variables, and
     * the output for the id. Neither search is enough alone: a jar hides the id, and a downloaded plugin hides the
     * variable.
     */
    async embedsCommit(plan: AnyPlan, stage: StageId, sources: readonly ArtifactFile[], built: Built) {
      // Assume so for an image, which may contain `.git`. The container engine's own cache knows whether it does.
      if (plan.steps.some(({ dockerfile }) => dockerfile !== undefined)) return true;
      const sourcesButRecipe = sources.filter(({ path }) => path !== plan.source.recipePath);
      if (COMMIT_VARIABLES.some((name) => JSON.stringify(plan.steps).includes(name))) return true;
      if (await anyFileContains(stagePaths(directories.stages, stage).tree, sourcesButRecipe, COMMIT_VARIABLES))
        return true;
      const outputs = built.artifacts.flatMap(({ id, files }) =>
        files.map((file) => ({ ...file, path: join(id, file.path) })),
      );
      return anyFileContains(releaseDirectory(directories.releases, built.release), outputs, [
        built.commit.slice(0, SHORT_ID),
      ]);
    },

    /** Runs `place`, which brings the earlier build's recipe into the tree, and then restores this commit's recipe. */
    async keepingRecipe<T>({ source }: AnyPlan, stage: StageId, place: () => Promise<T>): Promise<T> {
      const { tree } = stagePaths(directories.stages, stage);
      const file = join(tree, source.recipePath);
      const bytes = await readFile(file).catch(absentAsNull);
      const placed = await place();
      if ((await obstacleAbove(tree, source.recipePath)) !== null) return placed;
      await removeTree(file);
      if (bytes === null) return placed;
      await mkdir(dirname(file), { recursive: true, mode: 0o755 });
      writeSmall(file, bytes, 0o644);
      return placed;
    },
  };
}

type Built = Pick<SealedRelease, 'release' | 'artifacts'> & Pick<LastBuild, 'commit'>;

async function anyFileContains(
  root: string,
  files: readonly ArtifactFile[],
  texts: readonly string[],
): Promise<boolean> {
  const overlap = Math.max(...texts.map(({ length }) => length));
  for (const { path } of files.filter(({ link }) => link === undefined)) {
    await giveWay();
    const small = readSmall(join(root, path));
    let searched = Buffer.alloc(0);
    for await (const piece of small === null ? fileChunks(join(root, path)) : [small]) {
      // Keep the end of the previous chunk, because a text may span two chunks.
      searched = Buffer.concat([searched.subarray(-overlap), piece]);
      if (texts.some((text) => searched.includes(text))) return true;
    }
  }
  return false;
}
