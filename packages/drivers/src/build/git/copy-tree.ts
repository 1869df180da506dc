import type { SourceFacts } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { prepareTree, type TreeListener } from '@idunn/release';
import { Checkout } from './checkout.ts';
import { type Listing, listTree } from './listing.ts';
import { formatOf, type Repository } from './objects.ts';
import { type Origin, unreachable, withdrawn } from './origin.ts';
import type { Git } from './process.ts';

/** One repository of a plan, with its path in the whole tree and the id of its tree. */
export interface TreePart extends Origin {
  readonly directory: string;
  readonly base: string;
  readonly commit: string;
  readonly tree: string;
}

/** Lists every part. Name collisions were already checked during planning. */
export async function listParts(
  git: Git,
  parts: readonly TreePart[],
  signal: AbortSignal,
): Promise<Outcome<readonly Listing[]>> {
  const listings: Listing[] = [];
  for (const { directory, tree: id, base } of parts) {
    const listed = await listTree({ git, directory, signal }, { id, format: formatOf(id), base }, 'keep');
    if (!listed.ok) return listed;
    listings.push(listed.value);
  }
  return ok(listings);
}

/** Copies the listed files from the object caches into `tree`. Refuses with `source-unreachable` if one is missing. */
export async function copyParts(
  git: Git,
  parts: readonly TreePart[],
  listings: readonly Listing[],
  facts: SourceFacts,
  { tree, listener }: { readonly tree: string; readonly listener: TreeListener | undefined },
  signal: AbortSignal,
): Promise<Outcome<readonly string[]>> {
  const fit = await prepareTree(tree, () =>
    listings
      .flatMap(({ entries }) => entries)
      .map(({ path, mode }) => ({ path, executable: mode === '100755', isLink: mode === '120000' })),
  );
  if (!fit.ok) return fit;
  const checkout = new Checkout(tree, facts.lfsPointers, listener);
  for (const [at, { directory, origin }] of parts.entries()) {
    const entries = (listings[at]?.entries ?? []).filter(
      ({ path, id, mode }) => mode === '120000' || listener?.takes(path, id, mode === '100755') !== true,
    );
    const copied = await copyPart(checkout, { git, directory, signal }, origin, entries);
    if (!copied.ok) return copied;
  }
  const links = facts.gitlinks.map(({ path }) => path);
  return checkout.finish([...links, ...listings.flatMap(({ empty }) => empty)], facts.outsideLinks);
}

async function copyPart(
  checkout: Checkout,
  { git, directory, signal }: Repository,
  origin: string,
  entries: Listing['entries'],
): Promise<Outcome<'copied'>> {
  let copied: Outcome<'copied'> = withdrawn(origin);
  const call = { directory, words: ['cat-file', '--batch'], input: entries.map(({ id }) => `${id}\n`), signal };
  const { exit, stderr } = await git.stream(call, async (stdout) => {
    copied = await checkout.copy(stdout, entries);
  });
  if (signal.aborted) return withdrawn(origin);
  return copied.ok && exit !== 0 ? unreachable(origin, stderr, signal) : copied;
}
