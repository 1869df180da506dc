import { lstat, mkdir, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { join, posix, sep } from 'node:path';
import {
  type ArtifactFile,
  type ArtifactSpec,
  type SealedArtifact,
  type SourceFacts,
  sealedArtifact,
} from '@idunn/config';
import { type Digest, digestBytes, digestJson, ON_WINDOWS, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { StageId } from '../ports/source-port.ts';
import type { StagePort } from '../ports/stage-port.ts';
import { isSealable } from '../source/links.ts';
import { stagePaths, targetOf } from '../source/stage-paths.ts';
import { atOnce, FILES_AT_ONCE } from './at-once.ts';
import { absentAsNull, digestFile, readSmall, removeTree } from './files.ts';
import { giveWay } from './give-way.ts';
import { namesInEveryRoot } from './root-links.ts';
import type { StageFiles } from './stage-files.ts';
import { treeIdOf } from './tree-id.ts';
import { TreeTooLarge, type Walked, walk } from './walk.ts';
import { notedExecutables } from './windows-tree.ts';

/** Written when the exact tree is in the stage, removed before anything may change it. */
const MARK = 'exact';

/**
 * The digest that identifies a verified tree. Git's id may be SHA-1, so the digest covers both the id and its format.
 */
export const verifiedTreeDigest = (facts: Pick<SourceFacts, 'objectFormat' | 'tree'>): Digest =>
  digestJson({ objectFormat: facts.objectFormat, tree: facts.tree });

export function createStages(directory: string, filesOf?: (stage: StageId) => StageFiles | undefined): StagePort {
  const list = async (): Promise<readonly StageId[]> =>
    (await namesInEveryRoot(directory, 'output')).filter((name) => /-[0-9a-f]{64}$/.test(name));
  const discard = async (stage: StageId): Promise<void> => removeTree(stagePaths(directory, stage).root);
  return {
    list,
    discard,

    async begin(target, stage, keep) {
      for (const other of await list()) {
        const ofTarget = targetOf(other) === target;
        if (ofTarget && (other === stage || !keep.has(other))) await discard(other);
      }
      const { root, tree, inputs, home, temporary, logs } = stagePaths(directory, stage);
      await mkdir(root, { recursive: true, mode: 0o700 });
      for (const path of [tree, inputs, home, temporary, logs]) await mkdir(path, { mode: 0o700 });
      return ok('empty');
    },

    async verified(stage, facts) {
      const { root, tree } = stagePaths(directory, stage);
      const mark = await readFile(join(root, MARK), 'utf8').catch(absentAsNull);
      if (mark === null) return null;
      const isExact = (await filesOf?.(stage)?.isExact()) === true || (await treeIdOf(tree, facts)) === facts.tree;
      return isExact ? verifiedTreeDigest(facts) : null;
    },

    async mark(stage) {
      // The mark need not be durable. Without it the tree is staged again, and with it the tree's digest is still
      // checked.
      await writeFile(join(stagePaths(directory, stage).root, MARK), '', { mode: 0o400 });
    },

    async spoil(stage) {
      filesOf?.(stage)?.forgetNewest();
      await rm(join(stagePaths(directory, stage).root, MARK), { force: true });
    },

    async fileDigest(stage, path) {
      const { tree } = stagePaths(directory, stage);
      const file = join(tree, path);
      const [real, top] = await Promise.all([realpath(file).catch(absentAsNull), realpath(tree)]);
      if (real !== join(top, path) || !(await lstat(real)).isFile()) return null;
      return digestFile(real);
    },

    artifact: (stage, spec) => {
      const { tree, inputs } = stagePaths(directory, stage);
      return spec.from === undefined ? artifactOf(tree, spec, filesOf?.(stage)) : inputOf(inputs, spec);
    },
  };
}

/** Seals an artifact that is one file among the stage's inputs. A pinned input becomes executable in the release. */
async function inputOf(inputs: string, spec: ArtifactSpec): Promise<Outcome<SealedArtifact>> {
  const path = join(inputs, spec.path);
  const stat = await lstat(path).catch(absentAsNull);
  if (stat === null || !stat.isFile()) return missing(spec, 'is not among the pinned inputs');
  const file = { path: '', digest: await digestFile(path), bytes: stat.size, executable: spec.from === 'input' };
  return ok(sealedArtifact(spec.id, 'file', [file]));
}

const missing = (spec: ArtifactSpec, why: string): Outcome<never> =>
  refused(refusal('artifact-missing', `Artifact ${spec.id}: ${spec.path} ${why}.`));
const unsafe = (spec: ArtifactSpec, path: string, why: string): Outcome<never> =>
  refused(refusal('artifact-unsafe', `Artifact ${spec.id}: ${path} ${why}.`));

async function artifactOf(tree: string, spec: ArtifactSpec, staged?: StageFiles): Promise<Outcome<SealedArtifact>> {
  const path = join(tree, spec.path);
  const stat = await lstat(path).catch(absentAsNull);
  if (stat === null) return missing(spec, 'does not exist after the steps ran');
  // A link in a parent directory of the artifact could point anywhere on the host (I11).
  const [real, realTree] = [await realpath(path), await realpath(tree)];
  if (real !== realTree && !real.startsWith(realTree + sep))
    return unsafe(spec, spec.path, 'is reached by a link that leaves the stage');
  const noted = await notedExecutables(tree);
  const isNoted = (name: string): boolean => ON_WINDOWS && noted.has(posix.join(spec.path, name));
  if (spec.kind === 'file') {
    if (!stat.isFile()) return missing(spec, 'is not a regular file');
    const executable = (stat.mode & 0o100) !== 0 || isNoted('');
    const file = { path: '', digest: await digestFile(path), bytes: stat.size, executable };
    return ok(sealedArtifact(spec.id, 'file', [file]));
  }
  if (!stat.isDirectory()) return missing(spec, 'is not a directory');
  let entries: readonly Walked[];
  const untouched = new Map<string, Digest | null>();
  const prefix = spec.path === '.' ? '' : `${spec.path}/`;
  try {
    entries = await walk(path, staged && ((name, found) => untouched.set(name, staged.digestOf(prefix + name, found))));
  } catch (error) {
    if (error instanceof TreeTooLarge) return unsafe(spec, spec.path, 'holds too many entries');
    throw error;
  }
  const links = new Map(
    entries.flatMap((entry) => (entry.kind === 'link' ? [[entry.path, entry.target] as const] : [])),
  );
  const has = (name: string): boolean => entries.some((entry) => entry.path === name);
  const files: ArtifactFile[] = [];
  const regular: Extract<Walked, { kind: 'file' }>[] = [];
  for (const entry of entries) {
    if (entry.kind === 'directory') continue;
    if (!entry.path.isWellFormed() || entry.path.includes('\uFFFD'))
      return unsafe(spec, entry.path, 'has a name that is not UTF-8');
    if (entry.kind === 'other') return unsafe(spec, entry.path, 'is neither a regular file nor a link');
    if (entry.kind === 'link') {
      if (ON_WINDOWS) return unsafe(spec, entry.path, 'is a link or junction, which a release on Windows cannot hold');
      if (!isSealable(links, entry.path, has))
        return unsafe(spec, entry.path, `is a link to ${entry.target}, outside the artifact`);
      const bytes = Buffer.byteLength(entry.target);
      files.push({ path: entry.path, digest: digestBytes(entry.target), bytes, executable: false, link: entry.target });
      continue;
    }
    const digest = untouched.get(entry.path) ?? null;
    if (digest === null) regular.push(entry);
    else files.push({ path: entry.path, digest, bytes: entry.bytes, executable: entry.executable });
  }
  await atOnce(FILES_AT_ONCE, regular, async ({ path: name, bytes, executable }) => {
    await giveWay();
    const small = readSmall(join(path, name));
    const digest = small === null ? await digestFile(join(path, name), bytes) : digestBytes(small);
    files.push({ path: name, digest, bytes, executable: executable || isNoted(name) });
  });
  return ok(sealedArtifact(spec.id, 'directory', files));
}
