// Updates the list of a project's outside places, by which its copies and restores go.
import { join } from 'node:path';
import { copiedFolders, type LaunchContract, projectOf, type StateContract } from '@idunn/config';
import { isDiskFull, type Outcome, ok, refusal, refused, replaceFile, Turns } from '@idunn/kernel';
import { isThere } from '@idunn/kernel/state-files';
import { type OutsidePlace, placesFile, readPlaces } from '@idunn/stores';
import { OUTSIDE, placeOfEntry } from '@idunn/stores/exact';
import { namesIn, unlinkIfThere } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import type { CopiedPlace } from '../data/orders.ts';
import { NO_ANSWER } from './find.ts';
import { surveyPlaces } from './survey.ts';

export interface PlacesRequest {
  readonly target: string;
  readonly state: StateContract | null;
  readonly launch: LaunchContract;
  readonly backupRoot?: string | undefined;
  /** A restore needs only the paths, and the service may be stopped, so it does not wait for their sizes. */
  readonly isForRestore?: boolean;
}

const turns = new Turns();

/**
 * It needs only what every plan has, so it also serves a project that an earlier release deployed. After a refusal, a
 * copy by the stored list would lack a place, and not say so (D2).
 */
export async function updatePlaces(context: ComposeContext, request: PlacesRequest): Promise<Outcome<unknown>> {
  const { target, state, launch, backupRoot } = request;
  if (state?.project === undefined || !isThere(state.root)) return ok(null);
  const { unprotected, excluded = [] } = state.project;
  const included = copiedFolders(state.folderLinks?.folders);
  const { grants = [], takeOver } = projectOf(launch) ?? {};
  const order = { target, root: state.root, backupRoot, unprotected, grants, excluded, included, takeOver };
  return turns.take<Outcome<unknown>>(state.root, async () => {
    if (unprotected.length === 0) return ok(await unlinkIfThere(placesFile(state)));
    const before = readPlaces(state);
    const measured = request.isForRestore === true ? (before ?? []) : undefined;
    const surveyed = await surveyPlaces(context, { ...order, measured });
    const places = surveyed.map(({ path: _path, sharedWith: _sharedWith, ...place }): OutsidePlace => {
      const known = before?.find(({ name }) => name === place.name);
      if (place.leftOut === NO_ANSWER && known !== undefined) return known;
      if (place.leftOut !== undefined && !place.isExcluded && known?.leftOut === undefined)
        context.warn(`no backup of ${target} holds ${place.name}: it ${place.leftOut}`, target);
      return place;
    });
    if (JSON.stringify(places) === JSON.stringify(before)) return ok(null);
    const written = await replaceFile(placesFile(state), JSON.stringify(places));
    if (written.kind !== 'failed') return ok(null);
    const reason = `${target}’s list of outside storage cannot be stored in ${state.root}: ${written.because}.`;
    const why = refusal('backup-failed', reason);
    return refused(isDiskFull(why) ? refusal('backup-no-space', reason) : why);
  });
}

/** What no backup holds. Before the first look, that is all which the plan names. */
export function unsavedPlaces(state: Pick<StateContract, 'root' | 'project'> | null | undefined): string[] {
  const planned = state?.project?.unprotected ?? [];
  const places = state && planned.length > 0 ? readPlaces(state) : null;
  return places?.flatMap(({ name, leftOut }) => (leftOut === undefined ? [] : name)) ?? [...planned];
}

/** The places that a copy of the data gets. */
export const copiedPlaces = (state: Pick<StateContract, 'root'>): readonly CopiedPlace[] =>
  (readPlaces(state) ?? []).flatMap(({ name, source, leftOut }) =>
    source === null || leftOut !== undefined ? [] : { name, source },
  );

/** A backup's notes on what it lacks, although the operator has not excluded it. */
export const lackNotes = (state: Pick<StateContract, 'root'>): readonly string[] =>
  (readPlaces(state) ?? []).flatMap(({ name, leftOut, isExcluded }) =>
    leftOut === undefined || isExcluded ? [] : `it lacks ${name}, which ${leftOut}`,
  );

/** The places that a copy's data directory does not hold. */
export async function placesLackingIn(data: string, state: StateContract): Promise<readonly string[]> {
  const held = (await namesIn(join(data, OUTSIDE))).map(placeOfEntry);
  const names = readPlaces(state)?.map(({ name }) => name) ?? state.project?.unprotected ?? [];
  return names.filter((name) => !held.includes(name));
}

/** Where a path of a copy's data lies on the machine, if that is in an outside place. */
export function livePathOf(state: Pick<StateContract, 'root'>, path: string): string | null {
  const [area, entry = '', ...rest] = path.split('/');
  const place = area === OUTSIDE ? copiedPlaces(state).find(({ name }) => name === placeOfEntry(entry)) : undefined;
  return place === undefined ? null : join(place.source, ...rest);
}
