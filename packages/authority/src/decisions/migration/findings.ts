// Turns the findings of a rehearsal into the course of the deployment: what runs, what overlaps, and what is skipped.

import { type Plan, startKindOf, traitsOf } from '@idunn/config';
import { type DatabaseFindings, type Migration, movesFrom } from '../../records/migration.ts';
import type { Deployable } from '../../records/replica.ts';
import { onDuty } from '../../records/target.ts';
import { isAdmittedServing, mayOverlap, standsAlone } from '../checks/strategy.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import { keepsSchema, runsNothing } from './choose.ts';

/** The build that uses the plan's database now. The rehearsal checks whether it survives the deployment. */
export function incumbentOn(e: DeployEvidence, { state }: Plan): Pick<Deployable, 'plan' | 'release'> | undefined {
  const current = onDuty(e.target);
  if (current === null || !traitsOf(state).comparesEveryRelease) return undefined;
  const old = planOf(e, current.plan).state;
  const isSame = traitsOf(old).comparesEveryRelease && old?.stateId === state?.stateId;
  return isSame ? { plan: current.plan, release: current.release } : undefined;
}

/**
 * Whether the release command may be skipped if it changes nothing on the copy. The live data must be in use and have
 * no unfinished migration, so that the copy represents it. An app that embeds Idunn does not qualify, because the
 * rehearsal does not start it.
 */
export function isSkippable(e: DeployEvidence, plan: Plan, migration: Migration): boolean {
  const { admitted, stranded, cut } = e.target;
  if (plan.transition?.skipsIfUnchanged !== true || migration.releaseCommand !== true) return false;
  if (admitted === null || stranded !== null || cut !== undefined || migration.from !== migration.to) return false;
  const old = planOf(e, admitted.plan).state;
  return startKindOf(plan) !== 'embedded' && old?.stateId === plan.state?.stateId && old?.root === plan.state?.root;
}

/**
 * Removes the release command from the migration. If the rehearsal has findings about a database, `withFindings` then
 * decides how the build takes over. Otherwise an ordinary handover follows.
 */
export function withoutCommand(rehearsed: Migration, database: DatabaseFindings | undefined): Migration {
  const expectedGapMs = Math.max(0, (rehearsed.expectedGapMs ?? 0) - (database?.migrationMs ?? 0));
  const reduced: Migration = { ...rehearsed, commandSkipped: true, migrations: [], expectedGapMs };
  return database === undefined ? { ...reduced, withoutBackup: true, skipped: true, step: 'migrated' } : reduced;
}

/**
 * Whether the old website may keep serving during a snapshot's handover. No setting permits that, so the rehearsal must
 * have shown that the old website survives, or that the data does not change.
 */
const mayKeepServing = (plans: readonly Plan[], { containers, changesState }: DatabaseFindings): boolean =>
  plans.every((plan) => plan.route !== null && !standsAlone(plan)) &&
  (containers?.hasOldSurvived === true || !changesState);

/** Decides from a rehearsal's findings whether the builds overlap, what keeps running, and whether a backup is due. */
export function withFindings(
  e: DeployEvidence,
  plan: Plan,
  rehearsed: Migration,
  database: DatabaseFindings,
  { isOneWay = false } = {},
): Migration {
  if (movesFrom({ database })) return { ...rehearsed, database, withoutBackup: true };
  const { admitted, cut } = e.target;
  const isRoutine = keepsSchema(plan, rehearsed) && rehearsed.from === rehearsed.to && cut === undefined;
  const isHarmless = isRoutine && !isOneWay && database.breaksOld.length === 0;
  const keepsRunning = traitsOf(plan.state).keepsUnchanged && isHarmless && incumbentOn(e, plan) !== undefined;
  const mayRunBeside =
    admitted !== null &&
    (keepsRunning ? mayKeepServing([planOf(e, admitted.plan), plan], database) : mayOverlap(e, plan, [admitted]));
  const overlaps = mayRunBeside && isHarmless && isAdmittedServing(e) && database.unshared === undefined;

  const backsUp = !isRoutine || database.changesState || traitsOf(plan.state).backsUpEveryRelease;
  // Without a gate, only the migration's fence keeps the candidate from writing beside the incumbent (P1).
  const isSkipped = !backsUp && runsNothing(plan, rehearsed) && (overlaps || startKindOf(plan) === 'gated');

  return {
    ...rehearsed,
    database,
    ...(keepsRunning && { keepsUnchanged: true }),
    ...(overlaps && { overlap: true }),
    ...(!backsUp && { withoutBackup: true }),
    ...(isSkipped && { skipped: true, step: 'migrated' }),
  };
}
