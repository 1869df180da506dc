import type { PlanAnswer, Preview, TargetStatus, TransactionAnswer } from '@idunn/schemas';
import { neededNoCopy, SERVERS, type ServerKind, snapshotFindings, traitsOf } from '@idunn/schemas/traits';
import { bytes, duration } from './format.ts';

export type MigrationEffect = NonNullable<Preview['migration']>;

/** Says which versions may write to a database server during a deployment. Plan, status and page show this text. */
export function writersText({
  overlap,
  hasFiles,
  kind = 'postgres',
}: Pick<NonNullable<TargetStatus[ServerKind]>, 'overlap' | 'hasFiles'> & {
  readonly kind?: ServerKind | undefined;
}): string {
  if (overlap) {
    return 'old and new version both write during a deployment, unless its migration would break the old one';
  }
  const reason = hasFiles && SERVERS[kind].canOverlap ? ', because it also keeps files' : '';
  return `one version writes at a time${reason}; a deployment pauses it`;
}

/** Like `writersText`, for SQLite and file stores. */
export const fileWritersText = (sharedWriters: boolean): string =>
  sharedWriters
    ? 'old and new version both write during a deployment, if the old one survives and SQLite is in WAL mode'
    : writersText({ overlap: false, hasFiles: false });

/** Says whether a deployment takes a backup before it migrates. It always does if the schema's name changes. */
export const backupText = (state: PlanAnswer['state'] | undefined, keepsSchema: boolean): string =>
  !traitsOf(state).comparesEveryRelease || traitsOf(state).backsUpEveryRelease || !keepsSchema
    ? 'a backup'
    : 'a backup if it changes a copy';

export const SKIPPED_COMMAND =
  'The release command changed nothing on a copy, so Idunn skipped it and its backup. ' +
  'It has not seen the rows written since that copy.';

const ITEMS_SHOWN = 4;

const firstFew = (items: readonly string[], separator: string): string =>
  [...items.slice(0, ITEMS_SHOWN), ...(items.length > ITEMS_SHOWN ? ['and more'] : [])].join(separator);

type Findings = NonNullable<NonNullable<TransactionAnswer['migration']>['database']>;

/** The findings of a Compose project's rehearsal, as labelled lines. */
function snapshotRows(findings: Findings, { replaced, notes, hasOldSurvived }: NonNullable<Findings['containers']>) {
  const { untried, copiedBytes, copyMs, leftOut, changesState, breaksOld } = findings;
  const rows: [string, string][] = [
    ['containers', replaced.length === 0 ? 'none changed' : `changed: ${firstFew(replaced, ', ')}`],
  ];
  for (const { service, from, to } of findings.containers?.upgrades ?? []) {
    const what = from === to ? 'indexes rebuilt for the new image’s sort order' : `PostgreSQL ${from} to ${to}`;
    rows.push(['upgrade', `${service}: ${what}, ${duration(findings.migrationMs)} on the copy`]);
  }
  if (untried !== undefined) return rows.concat([['copy', `not rehearsed: ${untried}`]]);
  if (neededNoCopy(findings)) return rows.concat([['copy', notes.join('; ')]]);
  const leftOutText = leftOut.length === 0 ? [] : [`without ${firstFew(leftOut, ', ')}`];
  rows.push(['copy', [`${bytes(copiedBytes)} in ${duration(copyMs)}`, ...leftOutText, ...notes].join('; ')]);
  if (breaksOld.length > 0)
    rows.push(['old version', `fails on the data that the new one leaves: ${firstFew(breaksOld, '; ')}`]);
  else if (hasOldSurvived) rows.push(['old version', 'still works on the data that the new one leaves']);
  else if (!changesState) rows.push(['data', 'the new version changed nothing on the copy']);
  return rows;
}

/** Whether the visitors of a Compose project wait for its start, and why. */
function pauseRows({
  database,
  overlap,
  expectedGapMs,
}: NonNullable<TransactionAnswer['migration']>): [string, string][] {
  if (overlap) return [['pause', 'none for the start: the old version serves until the new one is healthy']];
  if (database?.unshared === undefined) return [];
  const length = expectedGapMs === null ? 'as long as the start' : `about ${duration(expectedGapMs)} by the rehearsal`;
  return [['pause', `${length}, because ${database.unshared}`]];
}

/** What the rehearsal found on its copy of a database, as labelled lines. */
export function findingRows(migration: NonNullable<TransactionAnswer['migration']>): [string, string][] {
  const { database, overlap, commandSkipped } = migration;
  if (database === undefined) return [];
  const findings = snapshotFindings(migration);
  if (findings !== undefined) return [...snapshotRows(database, findings), ...pauseRows(migration)];

  const { copiedBytes, copyMs, leftOut, migrationMs, changesState, changes, unshared } = database;
  const breaksOld = unshared === undefined ? database.breaksOld : [...database.breaksOld, unshared];
  const mustStopRows: [string, string][] =
    breaksOld.length > 0 ? [['old version', `must stop first: ${firstFew(breaksOld, '; ')}`]] : [];
  if (!changesState && database.breaksOld.length === 0)
    return [
      ['migration', `changed nothing on a copy of the database${commandSkipped ? ', and was skipped' : ''}`],
      ...mustStopRows,
    ];

  const leftOutText = leftOut.length === 0 ? '' : `, without the rows of ${firstFew(leftOut, ', ')}`;
  const rows: [string, string][] = [
    ['copy', `${bytes(copiedBytes)} in ${duration(copyMs)}${leftOutText}`],
    ['migration', `${duration(migrationMs)} on the copy; ${firstFew(changes, '; ') || 'no change of the schema'}`],
  ];
  return overlap
    ? [...rows, ['old version', 'may serve meanwhile: no breaking change was found']]
    : [...rows, ...mustStopRows];
}

/** A migration in one line, short enough for a commit status. */
export function describeMigration({ oldVersionSurvives: survives, pauseMs }: MigrationEffect): string {
  const old =
    survives === null ? 'old version not tried' : `old version ${survives ? 'survives it' : 'must stop first'}`;
  if (pauseMs === null) return `Migration: ${old}; pause not measured`;
  return `Migration: ${old}; ${pauseMs === 0 ? 'no pause' : `expected pause ${duration(pauseMs)}`}`;
}

/** From these phases on, the new build may have run with its network and its secrets. */
const STARTED_PHASES = /^(?:candidate-started|incumbent-fenced)$/;

export const mayHaveRun = (phases: readonly { readonly phase: string }[]): boolean =>
  phases.some(({ phase }) => STARTED_PHASES.test(phase));

/** Shown for every failure after a start, because Idunn cannot know which databases a program has reached. */
export const UNMANAGED_DATA = 'If the new version changed a database that Idunn does not manage, those changes remain.';

export const previewTitle = ({ branch, pull }: Pick<Preview, 'branch' | 'pull'>): string =>
  branch ?? `pull request ${pull}`;

export function describePreviewData({ data }: Pick<Preview, 'data'>): string {
  if (data === null) return 'It has no data of production.';
  const time = `${data.takenAt.slice(0, 16).replace('T', ' ')} UTC`;
  return `Its data is ${data.isScrubbed ? 'a scrubbed' : 'an unscrubbed'} copy of production’s, as of ${time}.`;
}
