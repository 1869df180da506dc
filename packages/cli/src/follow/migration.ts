import type { OutcomeEvent } from '@idunn/client';
import { printable } from '../render/print.ts';
import { duration } from '../render/words.ts';

type Migration = NonNullable<OutcomeEvent['migration']>;

function changeOf({ kind, from, to, releaseCommand }: Migration): string {
  if (releaseCommand === true) return 'by the release command';
  return kind === 'fresh-root' ? `fresh root of ${to} in place of ${from}` : from === to ? to : `${from} to ${to}`;
}

/** A migration in one line, for `status` and `inspect`. */
export function migrationText(migration: Migration): string {
  const { step, reversible, expectedGapMs, tookMs, backup } = migration;
  const parts = [
    reversible ? step : `${step}, irreversible`,
    ...(expectedGapMs === null ? [] : [`expected gap ${duration(expectedGapMs)}`]),
    ...(tookMs === null ? [] : [`ran ${duration(tookMs)}`]),
    ...(backup === null ? [] : [`backup ${backup}`]),
  ];
  return printable(`${changeOf(migration)}: ${parts.join(', ')}`);
}

/** What happened to the state. If an operator is required, the refusal describes that instead. */
export function migrationOutcome({ migration, outcome }: OutcomeEvent): string[] {
  if (migration === undefined || outcome === 'operator-required') return [];
  const { kind, from, to, step, backup } = migration;
  const before = `the state before is in ${backup}`;
  const isCommand = migration.releaseCommand === true;
  if (step === 'restored' && isCommand) return [printable(`The state is as it was before, restored from ${backup}.`)];
  if (step === 'restored') return [printable(`The state is back at ${from}, restored from ${backup}.`)];
  if (step !== 'migrated' && step !== 'proven') return outcome === 'rolled-back' ? ['The state was not changed.'] : [];
  const kept = isCommand ? 'what the release command did' : `the schema ${to}`;
  if (outcome !== 'admitted') return [printable(`The state keeps ${kept} and every write; ${before}.`)];
  if (kind === 'fresh-root') return [printable(`The state began empty as ${to}; ${before}.`)];
  // Idunn cannot see whether a release that keeps the schema had anything to migrate.
  if (from === to) return [printable(`The state before this release is in ${backup}.`)];
  return [printable(`The state is migrated from ${from} to ${to}; ${before}.`)];
}
