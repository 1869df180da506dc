import { keepNewest } from '@idunn/system';
import { type CommitObjects, isAncestor, type Repository } from './objects.ts';

/** Maximum number of minimum revisions with a cached descendant. The oldest are evicted. */
const REMEMBERED = 1_024;

/**
 * Checks whether a commit descends from a minimum revision. A commit's id fixes its ancestry, so a proof holds forever,
 * in every repository, and for the commit's children.
 */
export class Descent {
  /** By minimum revision, the newest commit that was proven to descend from it. */
  readonly #proven = new Map<string, string>();

  async proves(repository: Repository, minimumRevision: string, { minimum, commit }: CommitObjects): Promise<boolean> {
    if (minimum !== minimumRevision || commit === null) return false;
    const before = this.#proven.get(minimum) ?? minimum;
    const known = [commit.id, ...commit.parents].some((id) => id === before || id === minimum);
    if (!known && !(await isAncestor(repository, minimum, commit.id))) return false;
    keepNewest(this.#proven, minimum, commit.id, REMEMBERED);
    return true;
  }
}
