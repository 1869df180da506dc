import { type Gitlink, PUSHED_ORIGIN, PUSHED_REF } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { SourceRequest } from '@idunn/release';
import { type Listing, listTree, type RecordedLink } from './listing.ts';
import { formatOf, inspectCommit, isAncestor, type Repository } from './objects.ts';
import { HEAD, type Origin } from './origin.ts';

export interface SubmoduleReading {
  readonly admitted: SourceRequest['submodules'];
  readonly fetch: (path: string, from: Origin) => Promise<Outcome<'fetched'>>;
  /** Where the objects of the submodule at a path are kept. */
  readonly repositoryOf: (path: string) => Repository;
  /** The repository of the pushed commits, if the tree is from there. A clone may push its submodules too. */
  readonly pushed: Repository | null;
  readonly collidingNames: 'refuse' | 'keep';
}

/**
 * Resolves all submodules below a tree, recursively. Each uses its recorded commit and the origin that the binding
 * allows for its path, or else the pushed commits. `.gitmodules` is never read (I11). All disallowed submodules of a
 * level are reported before anything of that level is fetched (F1).
 */
export async function resolveSubmodules(
  listing: Listing,
  reading: SubmoduleReading,
): Promise<Outcome<{ readonly gitlinks: readonly Gitlink[]; readonly listings: readonly Listing[] }>> {
  const gitlinks: Gitlink[] = [];
  const listings: Listing[] = [];
  // Each level's submodules, then those that were found in them.
  for (let level = listing.gitlinks; level.length > 0;) {
    const foreign: RecordedLink[] = [];
    for (const link of level) if (!grantOf(reading, link.path) && !(await wasPushed(reading, link))) foreign.push(link);
    if (foreign.length > 0) return notAdmitted(foreign, reading.pushed !== null);
    const inside: RecordedLink[] = [];
    for (const link of level) {
      const found = await resolveOne(link, reading);
      if (!found.ok) return found;
      gitlinks.push(found.value.gitlink);
      listings.push(found.value.listing);
      inside.push(...found.value.listing.gitlinks);
    }
    level = inside;
  }
  return ok({ gitlinks, listings });
}

/** An agent gets a plan's submodules as the admitted ones, so those may include pushed ones. */
const grantOf = ({ admitted }: SubmoduleReading, path: string) =>
  admitted.find((grant) => grant.path === path && grant.origin !== PUSHED_ORIGIN);

async function wasPushed({ pushed }: SubmoduleReading, { commit }: RecordedLink): Promise<boolean> {
  const asked = { head: commit, commit: null, minimumRevision: null, recipePath: null };
  return pushed !== null && (await inspectCommit(pushed, asked)).tip === commit;
}

async function resolveOne(
  { path, commit: recorded }: RecordedLink,
  reading: SubmoduleReading,
): Promise<Outcome<{ readonly gitlink: Gitlink; readonly listing: Listing }>> {
  const grant = grantOf(reading, path);
  const repository = grant === undefined ? reading.pushed : reading.repositoryOf(path);
  if (repository === null) throw new TypeError('an unchecked submodule');
  const { origin, ref } = grant ?? { origin: PUSHED_ORIGIN, ref: PUSHED_REF };
  const fetched = grant && (await reading.fetch(path, grant));
  if (fetched?.ok === false) return fetched;
  const asked = { head: grant ? HEAD : recorded, commit: recorded, minimumRevision: null, recipePath: null };
  const { tip, commit } = await inspectCommit(repository, asked);
  const contained = tip !== null && commit?.id === recorded && (await isAncestor(repository, recorded, tip));
  if (!contained || commit === null) {
    const reason = `${ref} of ${origin} does not contain the commit ${recorded} of the submodule ${path}.`;
    return refused(refusal('source-commit-missing', reason));
  }
  const { tree } = commit;
  if (tree === null) {
    const reason = `The bytes of the commit ${recorded} of the submodule ${path} are not those of a proper commit.`;
    return refused(refusal('source-commit-malformed', reason));
  }
  const objectFormat = formatOf(recorded);
  const listed = await listTree(
    repository,
    { id: tree, format: objectFormat, base: `${path}/` },
    reading.collidingNames,
  );
  if (!listed.ok) return listed;
  return ok({ gitlink: { path, origin, ref, objectFormat, commit: recorded, tree }, listing: listed.value });
}

function notAdmitted(links: readonly RecordedLink[], isPushed: boolean): Outcome<never> {
  const named = links.map(({ path, commit }) => `${path} at ${commit}`).join(', ');
  const unpushed = isPushed ? ', and no clone has pushed it' : '';
  const reason = `The binding names no origin for the submodule ${named}${unpushed}.`;
  const remedy =
    'For a Compose project, run git submodule update --init --recursive in the clone, and idunn up again. ' +
    'Any other service needs a [[source.submodule]] with path, origin and ref in its binding.';
  return refused(refusal('submodule-not-admitted', reason, isPushed ? { remedy } : {}));
}
