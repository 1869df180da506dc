// Turns what happened on the copy into the findings of a rehearsal. Pure.
import type { DatabaseFindings, MigrationRehearsal } from '@idunn/authority';
import { type Plan, projectOf } from '@idunn/config';
import { bounded } from '@idunn/stores';
import { OUTSIDE, placeOfEntry } from '@idunn/stores/exact';
import { below } from '../run/storage.ts';
import type { ProjectWrites } from '../watch/status.ts';
import type { PassedTrial } from './after-start.ts';
import type { CarriedPath } from './dropped-files.ts';
import { describeLeftOut, type LeftOut } from './selection.ts';

/** The part of the pause that a copy cannot show: the end of the old containers, and the snapshot's fixed cost. */
const SWITCH_MS = 500;

const EMPTY_FINDINGS = {
  copiedBytes: 0,
  copyMs: 0,
  leftOut: [],
  migrationMs: 0,
  breaksOld: [],
  breaksNew: [],
} as const;

/** The findings of a rehearsal that could not be run. With `advice`, they include a warning. */
export function untried(changed: readonly string[], because: string, advice?: string): MigrationRehearsal {
  const database: DatabaseFindings = {
    ...EMPTY_FINDINGS,
    changesState: true,
    // An empty list would tell the watch that it may roll back without a rehearsal.
    changes: ['may write to any volume'],
    untried: bounded([because]).join(),
    containers: { replaced: bounded(changed), notes: [], hasOldSurvived: false },
  };
  const warnings = [`This deployment was not rehearsed: ${because}. ${advice}`];
  return { expectedGapMs: 0, programMs: 0, database, ...(advice !== undefined && { warnings, advice }) };
}

/** The findings of a deployment that starts no container which does not run already. */
export function nothingToTry(note: string): MigrationRehearsal {
  const containers = { replaced: [], notes: [note], hasOldSurvived: false };
  return {
    expectedGapMs: SWITCH_MS,
    programMs: 0,
    database: { ...EMPTY_FINDINGS, changesState: false, changes: [], containers },
  };
}

function describeWritten(path: string): string {
  const [, place, name = ''] = /^([^/]*)\/?(.*)$/.exec(path) ?? [];
  if (place === 'providers') return `may write to the data of ${name}`;
  if (place === OUTSIDE) return `writes to ${placeOfEntry(name)}`;
  if (place === 'volumes') return `writes to the volume ${name}`;
  return place === '' ? 'may write outside the volumes' : `writes to ${place === 'files' ? './' : ''}${name}`;
}

export interface TrialSetting {
  readonly plan: Pick<Plan, 'route'> & Partial<Pick<Plan, 'launch'>>;
  readonly changed: readonly string[];
  readonly leftOut: LeftOut;
  /** The machine's paths that were replaced. */
  readonly hostPaths: readonly string[];
}

export function passed(trial: PassedTrial, { plan, changed, leftOut, hostPaths }: TrialSetting): MigrationRehearsal {
  const { data, startMs, changedMs, replayed, written, old } = trial;
  const breaksOld = old?.breaks ?? [];
  const changedLeftOut = new Map([...leftOut].filter(([name]) => changed.includes(name)));
  const missed = describeLeftOut(changedLeftOut);
  const changes = [
    ...(written ?? []).map(describeWritten),
    ...(written?.length === 0 ? ['may change what a container holds in memory'] : []),
    ...(missed.length > 0 ? ['may write from a container that was left out'] : []),
  ];
  const { providers = [] } = projectOf(plan.launch) ?? {};
  const notes = [
    ...providers.map((name) => `it had a copy of ${name}`),
    ...(plan.route?.protocol === 'tcp' ? ['no request was replayed, because the route is TCP'] : []),
    ...(hostPaths.length > 0 ? [`it had stand-ins for ${hostPaths.join(', ')}`] : []),
    ...data.notes,
  ];

  const hasOldSurvived = old !== null && breaksOld.length === 0;
  const skippedOneOff = projectOf(plan.launch)?.services.find(({ name, isOneOff }) => isOneOff && leftOut.has(name));
  const database: DatabaseFindings = {
    ...EMPTY_FINDINGS,
    copiedBytes: data.bytes,
    // Only a rehearsal without a copy has 0: see `neededNoCopy`.
    copyMs: Math.max(1, Math.round(trial.copyMs)),
    leftOut: bounded(describeLeftOut(leftOut)),
    changesState: changes.length > 0,
    changes: bounded(changes),
    breaksOld: bounded(breaksOld),
    ...(skippedOneOff &&
      plan.route !== null && {
        unshared: `${skippedOneOff.name} did not run on the copy, and may break the old version.`,
      }),
    containers: {
      replaced: bounded(changed),
      ...(missed.length > 0 && { missed: bounded(missed) }),
      notes: bounded(notes),
      hasOldSurvived,
    },
  };
  const warnings = missed.length === 0 ? [] : [`These changed, and were not rehearsed: ${missed.join(', ')}.`];
  return {
    // If the old version breaks, every container stops, so the pause includes the start of the whole project.
    expectedGapMs: Math.ceil(SWITCH_MS + data.frozenMs + (breaksOld.length > 0 ? startMs : Math.max(0, changedMs))),
    programMs: startMs + (old?.tookMs ?? 0),
    database,
    ...replayed,
    ...(missed.length > 0 && { untriedContainers: [...changedLeftOut.keys()] }),
    ...(breaksOld.length > 0 && providers.length > 0 && { unsavedProviders: providers }),
    ...(warnings.length > 0 && { warnings }),
  };
}

const PLACES_SHOWN = 5;

/**
 * Warns of what a container that this deployment replaces has written outside its volumes. That leaves out the files
 * with which a new volume starts.
 */
export function withWritesLeftBehind(
  rehearsal: MigrationRehearsal,
  target: string,
  writes: readonly ProjectWrites[],
  carried: readonly CarriedPath[] = [],
): MigrationRehearsal {
  const { breaksOld = [], containers } = rehearsal.database ?? {};
  const isReplaced = (service: string): boolean => breaksOld.length > 0 || !!containers?.replaced.includes(service);
  const isTakenOver = (service: string, place: string): boolean =>
    carried.some((volume) => volume.service === service && below(volume.target, place) !== null);
  const warnings = writes
    .map((one) => ({ ...one, places: one.places.filter((place) => !isTakenOver(one.service, place)) }))
    .filter(({ service, savedIn, places }) => savedIn === null && places.length > 0 && isReplaced(service))
    .map(
      ({ service, places }) =>
        `The container ${service} wrote ${places.slice(0, PLACES_SHOWN).join(', ')} outside its volumes, so its ` +
        `successor starts without that. Idunn saves the files. If they are data, idunn status ${target} says how ` +
        'to keep them.',
    );
  return warnings.length === 0 ? rehearsal : { ...rehearsal, warnings: [...(rehearsal.warnings ?? []), ...warnings] };
}
