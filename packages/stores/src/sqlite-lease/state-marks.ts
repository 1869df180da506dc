// Compares a state root with its marker file, to notice lost or replaced data (I15), and keeps that marker up to date.

import { chmodSync, mkdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Marking, StateSight } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { isServerKind } from '@idunn/config/traits';
import {
  absent,
  type Evidence,
  isErrno,
  messageOf,
  type Outcome,
  ok,
  refusal,
  refused,
  seen,
  unknown,
} from '@idunn/kernel';
import { leaseCarriers } from '@idunn/system/user/lease-carriers';
import { dropOwnerClaim, readClaimFile, syncDirectory } from './claim-file.ts';
import { isRestoring } from './exchange.ts';
import { MARKER_FILE, readMarker, type StateMarker, writeMarker } from './marker-file.ts';
import { identityOf, statusOf, surveyStore } from './store-survey.ts';

const REMEMBERED_ROOTS = 10_000;
const RESTORING = 'a restore is exchanging its stores';

interface LastLook {
  readonly print: string;
  readonly sight: StateSight;
  readonly isSettled: boolean;
}

/**
 * The paths that the marker watches. The essential file is watched like a store, since a directory of files may well
 * become empty.
 */
const watchedPaths = ({ stores, essential }: StateContract): StateContract['stores'] =>
  essential === undefined ? stores : [...stores, { id: '', kind: 'files', path: essential }];

/** Inspects state roots. An unchanged one costs one `stat` each for the root, the marker and every store. */
export class StateLooks {
  readonly #last = new Map<string, LastLook>();

  look(state: StateContract): Evidence<StateSight> {
    try {
      const print = fingerprintOf(state);
      if (print === null) return absent;
      const last = this.#last.get(state.root);
      if (last?.print === print && last.isSettled) return seen(last.sight);
      if (isRestoring(state)) return unknown(RESTORING);
      const { sight } = survey(state);
      if (this.#last.size >= REMEMBERED_ROOTS) this.#last.clear();
      // File times are coarse, so a change just after the first check may not alter the fingerprint. Trust it from the
      // second check on.
      this.#last.set(state.root, { print, sight, isSettled: last?.print === print && sight.lacks.length === 0 });
      return seen(sight);
    } catch (error) {
      return isErrno(error, 'ENOTDIR') ? absent : unknown(messageOf(error));
    }
  }
}

/**
 * A fingerprint that changes with anything relevant to the result, but not with database writes. `null` if the root is
 * missing.
 */
function fingerprintOf(state: StateContract): string | null {
  const { root } = state;
  const rootStatus = statSync(root, { bigint: true, throwIfNoEntry: false });
  if (rootStatus?.isDirectory() !== true) return null;
  const parts = [{ kind: 'marker', path: MARKER_FILE }, ...watchedPaths(state)].map(({ kind, path }) => {
    const status = statusOf(join(root, path));
    return [
      path,
      status?.dev,
      status?.ino,
      status?.birthtimeNs,
      kind === 'sqlite' ? status?.size === 0n : status?.ctimeNs,
    ];
  });
  return [rootStatus.dev, rootStatus.ino, rootStatus.ctimeNs, ...parts].join();
}

interface Survey {
  readonly sight: StateSight;
  /** The notes that the marker should hold now. */
  readonly stores: StateMarker['stores'];
  readonly run: string;
}

function survey(state: StateContract): Survey {
  const { root } = state;
  const rootStatus = statSync(root, { bigint: true });
  const marker = readMarker(root);
  const claim = readClaimFile(root);
  if (claim.kind === 'unknown' && marker === null) throw new Error(claim.because);

  const local = watchedPaths(state).filter(({ kind }) => !isServerKind(kind));
  const epoch = claim.kind === 'seen' ? claim.value.highestEpoch : null;
  const run = `${identityOf(rootStatus, rootStatus)}@${epoch}`;
  const surveyed = { root, status: rootStatus, isInUse: marker?.run === run };
  const storeSurveys = local.map((store) => ({
    ...store,
    ...surveyStore(surveyed, store, marker?.stores[store.path]),
  }));
  // Stores that only another build declares keep their notes, because that build may come back.
  const otherBuildsNotes = Object.entries(marker?.stores ?? {}).filter(
    ([path]) => local.every((store) => store.path !== path) && statusOf(join(root, path)) !== undefined,
  );
  const notes = storeSurveys.flatMap(({ path, note }) => (note === undefined ? [] : [[path, note] as const]));
  const places = storeSurveys.flatMap(({ path, place }) => (place === undefined ? [] : [[path, place] as const]));
  const stores = Object.fromEntries([...otherBuildsNotes, ...notes]);

  const sight = {
    id: marker?.id ?? null,
    owner: claim.kind === 'seen' ? `${claim.value.fleet}/${claim.value.target}` : null,
    epoch,
    hasStores: local.length === 0 || storeSurveys.some(({ exists }) => exists),
    lacks: storeSurveys.flatMap(({ lack }) => lack ?? []),
    places: { '.': `${rootStatus.dev}:${rootStatus.ino}`, ...Object.fromEntries(places) },
    isOutdated: marker === null || !isDeepStrictEqual(stores, marker.stores),
    isInUse: surveyed.isInUse,
  };
  return { sight, stores, run };
}

/** Creates a root as `idunn init` does: its parents are traversable, for a workload with its own user. */
function makeRoot(path: string, mode = 0o700): void {
  if (statusOf(path) !== undefined) return;
  makeRoot(dirname(path), 0o711);
  mkdirSync(path, { mode });
  chmodSync(path, mode);
  syncDirectory(dirname(path));
}

export function markState(state: StateContract, marking: Marking): Outcome<string> {
  const { root } = state;
  try {
    if (isRestoring(state)) throw new Error(RESTORING);
    if (marking === 'anew') makeRoot(root);
    // Drop the claim if a database with a row is gone, because the claim would forbid recreating it.
    const isRowGone = (): boolean => leaseCarriers(state).some(({ path }) => !statusOf(join(root, path))?.size);
    if (marking === 'anew' && isRowGone()) dropOwnerClaim(root);

    const { sight, stores, run } = survey(state);
    // A removal may delete the state between the engine's look at it and this call.
    if (marking === 'stopped' && sight.id === null && sight.owner === null) throw new Error('the state was deleted');
    const isInUse = marking === 'update' ? sight.isInUse : marking === 'running';
    const isCurrent = !sight.isOutdated && isInUse === sight.isInUse;
    // While data is missing, only `accept` and `anew` rewrite the marker, because a rewrite would forget the loss.
    const keepsMarker = isCurrent || (marking !== 'accept' && marking !== 'anew' && sight.lacks.length > 0);
    return ok(
      keepsMarker && sight.id !== null ? sight.id : writeMarker(root, sight.id, stores, isInUse ? run : undefined),
    );
  } catch (error) {
    return refused(refusal('store-unusable', `${join(root, MARKER_FILE)} cannot be written: ${messageOf(error)}.`));
  }
}
