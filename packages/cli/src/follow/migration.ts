// Describes a deployment's migration, and what it did to the data.

import type { OutcomeEvent } from '@idunn/client';
import { findingRows, SKIPPED_COMMAND, UNMANAGED_DATA } from '@idunn/client/database-words';
import { trialIn } from '@idunn/client/steps';
import { snapshotFindings, stepWords } from '@idunn/schemas/traits';
import { duration } from '../render/format.ts';
import { printable } from '../render/print.ts';

type Migration = NonNullable<OutcomeEvent['migration']>;

function changeText({ kind, from, to, releaseCommand }: Migration): string {
  if (releaseCommand === true) return 'by the release command';
  return kind === 'fresh-root' ? `fresh root of ${to} in place of ${from}` : from === to ? to : `${from} to ${to}`;
}

function snapshotText({ database, expectedGapMs, backup, step, overlap }: Migration): string {
  const rehearsed = `rehearsed, ${overlap ? 'no pause' : `expected gap ${duration(expectedGapMs ?? 0)}`}`;
  const isPastSnapshot = step !== 'planned' && step !== 'rehearsed';
  const none = isPastSnapshot && database?.changesState === true ? ['no snapshot'] : [];
  const snapshot = backup === null ? none : [`${step === 'restored' ? 'restored the ' : ''}snapshot ${backup}`];
  return [database?.untried === undefined ? rehearsed : 'not rehearsed', ...snapshot].join(', ');
}

/** The label before `migrationText`. A snapshot step gets `data`, because Idunn knows of no migration in it. */
export const migrationLabel = (migration: Migration, otherwise: string = 'migration'): string =>
  snapshotFindings(migration) === undefined ? otherwise : 'data';

/** A migration in one line, for `status` and `inspect`. */
export function migrationText(migration: Migration): string {
  if (migration.commandSkipped) return 'the release command changed nothing on a copy, and was skipped';
  if (snapshotFindings(migration) !== undefined) return printable(snapshotText(migration));
  const { step, reversible, expectedGapMs, tookMs, backup } = migration;
  const parts = [
    reversible ? step : `${step}, irreversible`,
    ...(migration.overlap ? ['beside the old version'] : []),
    ...(expectedGapMs === null || migration.overlap ? [] : [`expected gap ${duration(expectedGapMs)}`]),
    ...(tookMs === null ? [] : [`ran ${duration(tookMs)}`]),
    ...(backup === null ? [] : [`backup ${backup}`]),
  ];
  return printable(`${changeText(migration)}: ${parts.join(', ')}`);
}

/** Says what happened to the data. `hasRun` is true if the new build may have run outside a rehearsal. */
export function migrationOutcome(event: OutcomeEvent, hasRun: boolean = false): string[] {
  const { migration, outcome } = event;
  // With this outcome, the refusal already describes the state.
  if (outcome === 'operator-required') return [];
  if (trialIn(migration) === 'no data') return [];
  if (migration?.database !== undefined) return [...databaseLines(migration), ...movedLines(event)].map(printable);
  const isUndone = /^(?:aborted|cancelled|expired|rolled-back)$/.test(outcome);
  return [...(migration ? stateLines(migration, event) : []), ...(hasRun && isUndone ? [UNMANAGED_DATA] : [])];
}

/** These lines do not say whether the backup was restored, because the refusal says that after a failure. */
function databaseLines(migration: Migration): string[] {
  const [{ backup }, label] = [migration, stepWords(migration).backup];
  const rows = [...findingRows(migration), ...(backup === null ? [] : [[label, backup] as const])];
  return rows.map(([name, text]) => `  ${name.padEnd(13)}${text}`);
}

function movedLines({ migration, outcome }: OutcomeEvent): string[] {
  const from = snapshotFindings(migration)?.movesFrom;
  if (from === undefined || outcome !== 'admitted') return [];
  return [
    `The old project ${from} is stopped, and no boot starts it. Its volumes keep the data up to now.`,
    'Connections failed while its website shut down. The counts above do not include them.',
  ];
}

function stateLines(migration: Migration, { outcome }: OutcomeEvent): string[] {
  if (migration.commandSkipped) return [SKIPPED_COMMAND];
  const { kind, from, to, step, backup } = migration;
  const before = `the state before is in ${backup}`;
  const isCommand = migration.releaseCommand === true;
  if (step === 'restored' && isCommand) return [printable(`Its stores are restored from ${backup}.`)];
  if (step === 'restored') return [printable(`The state is back at ${from}, restored from ${backup}.`)];
  if (step !== 'migrated' && step !== 'proven')
    return outcome === 'rolled-back' ? ['Its stores were not changed.'] : [];
  const kept = isCommand ? 'what the release command did' : `the schema ${to}`;
  if (outcome !== 'admitted') return [printable(`The state keeps ${kept} and every write; ${before}.`)];
  if (kind === 'fresh-root') return [printable(`The state began empty as ${to}; ${before}.`)];
  // Idunn cannot see whether a release that keeps the schema had anything to migrate.
  if (from === to) return [printable(`The state before this release is in ${backup}.`)];
  return [printable(`The state is migrated from ${from} to ${to}; ${before}.`)];
}
