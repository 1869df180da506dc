import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { FALLBACK_RECIPE, GENERATED_ORIGIN, GENERATED_RECIPE, type SourceFacts } from '@idunn/config';
import { type Digest, digestBytes, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { verifiedTreeDigest } from '../adapters/stages.ts';
import { objectId, treeIdOf } from '../adapters/tree-id.ts';
import type { ResolvedSource, SourcePort } from '../ports/source-port.ts';
import { stagePaths } from '../source/stage-paths.ts';

/** What stands in for a commit, for a binding without a repository. */
interface GeneratedSource {
  /** What users see in place of a branch, such as `redis:7`. */
  readonly name: string;
  readonly recipe: string;
  /** The text of each file, by a name without directories. A file that begins with `#!` is executable. */
  readonly files: Readonly<Record<string, string>>;
}

const isScript = (text: string): boolean => text.startsWith('#!');
const blobOf = (text: string): Buffer => objectId('sha256', 'blob', Buffer.from(text));

/**
 * The facts of a generated source. They hold its files, so an agent, a rollback and a recovery need nothing but the
 * plan. The id of its tree, in Git's SHA-256 format, stands in for the commit.
 */
export function resolvedOf({ name, recipe, files: others }: GeneratedSource): ResolvedSource {
  const files = { ...others, [GENERATED_RECIPE]: recipe };
  const entries = Object.entries(files)
    .toSorted(([left], [right]) => (left < right ? -1 : 1))
    .flatMap(([file, text]) => [Buffer.from(`${isScript(text) ? '100755' : '100644'} ${file}\0`), blobOf(text)]);
  const tree = objectId('sha256', 'tree', Buffer.concat(entries)).toString('hex');
  const facts: SourceFacts = {
    origin: GENERATED_ORIGIN,
    ref: name,
    selection: 'pinned-object',
    objectFormat: 'sha256',
    commit: tree,
    tree,
    recipePath: FALLBACK_RECIPE,
    recipeBlob: blobOf(recipe).toString('hex'),
    recipeDigest: digestBytes(recipe),
    gitlinks: [],
    lfsPointers: 'refuse',
    authorization: null,
    minimumRevision: tree,
    files,
  };
  return { facts, recipe: Buffer.from(recipe).toString('base64'), fetchMs: 0 };
}

/** Stages a generated source from its facts, and any other through `source`. */
export const withGenerated = (source: SourcePort, stages: string): SourcePort => ({
  resolve: (request, signal) => source.resolve(request, signal),
  addHistory: async (...request) => source.addHistory?.(...request) ?? ok(null),
  stage: (target, facts, stage, ...rest) =>
    facts.files === undefined
      ? source.stage(target, facts, stage, ...rest)
      : writeTree(stagePaths(stages, stage).tree, facts),
});

async function writeTree(tree: string, facts: SourceFacts): Promise<Outcome<Digest>> {
  await mkdir(tree, { recursive: true });
  // An agent gets the names from a plan, so none may lead out of the stage.
  for (const [name, text] of Object.entries(facts.files ?? {}).filter(([file]) => /^\w[\w.-]*$/.test(file))) {
    await writeFile(join(tree, name), text, { mode: isScript(text) ? 0o755 : 0o644, flag: 'wx' });
  }
  if ((await treeIdOf(tree, facts)) === facts.tree) return ok(verifiedTreeDigest(facts));
  return refused(refusal('stage-mismatch', `The generated files of ${facts.ref} are not those of the plan.`));
}
