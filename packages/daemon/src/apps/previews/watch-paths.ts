// Finds the pushed branches that change none of the app's watch paths, and so get no new preview deployment.

import { type Binding, isWatched, watchPatternsOf } from '@idunn/config';
import type { GitSource } from '@idunn/drivers';
import { sharesSource } from './bindings.ts';
import { follow, nextStep, type OriginHeads } from './decide.ts';
import type { PreviewRecord } from './record.ts';

const COMPARE_MS = 60_000;

/** Remembers the skipped pushes of each service, so that a later check need not fetch them again. */
export type SkippedBranches = Map<string, ReadonlySet<string>>;

interface Deps {
  readonly source: Pick<GitSource, 'changes'>;
  readonly skipped: SkippedBranches;
}

/** The paths of the app and of each part that is built from its branch. `null` if one of them follows every push. */
export function previewWatchPaths(app: Binding, all: readonly Binding[]): readonly (readonly string[])[] | null {
  const parts = all.filter((one) => one.part_of === app.target && sharesSource(one, app));
  const lists = [app, ...parts].map(watchPatternsOf);
  return lists.every((list) => list !== undefined) ? lists : null;
}

/**
 * Returns the refs whose heads are skipped. A preview is compared with the commit that it runs. A branch without one is
 * compared with the commit at which it left production's branch. Whatever cannot be compared is deployed (I10).
 */
export async function skippedRefs(
  { source, skipped }: Deps,
  app: Binding,
  lists: readonly (readonly string[])[],
  origin: OriginHeads,
  previews: readonly PreviewRecord[],
): Promise<readonly string[]> {
  const [{ target }, branches] = [app, app.previews?.branches ?? []];
  const [refs, known] = [[] as string[], new Set<string>()];
  for (const [ref, to] of follow(origin, previews, { branches, max: Infinity }).deploy) {
    const preview = previews.find((one) => one.ref === ref && !one.wish.isRemoved);
    // A preview that has failed or is being deployed may not run the commit that was asked for.
    if (preview !== undefined && (preview.progress.failure !== null || nextStep(preview) !== null)) continue;
    const from = preview?.wish.commit ?? origin.heads.get(origin.ownRef);
    if (from === undefined) continue;

    const key = JSON.stringify([preview?.wish.commit, to, lists]);
    if (skipped.get(target)?.has(key) !== true) {
      const fetched = preview ? { branches: [ref] } : { branches: [origin.ownRef, ref], sinceFork: true };
      const request = { target, origin: app.source.origin, from, to, ...fetched };
      const changes = await source.changes(request, AbortSignal.timeout(COMPARE_MS));
      if (!changes.ok || lists.some((patterns) => isWatched(patterns, changes.value))) continue;
    }
    known.add(key);
    refs.push(ref);
  }
  skipped.set(target, known);
  return refs;
}
