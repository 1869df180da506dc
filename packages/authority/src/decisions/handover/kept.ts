// With the trait `keepsUnchanged`, processes belong to the target, and may outlast the activation that started them.

import { codeVersionOfPlan, joinedNames, type Plan, traitsOf } from '@idunn/config';
import { fencedMigration } from '../../records/migration.ts';
import type { Deployable } from '../../records/replica.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { isBehindData, recordedVersion } from '../data-version/version.ts';
import type { EffectOf, NextBuild } from '../steps/effects.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import { type RetryOptions, repeat, retryForever, type Steps } from '../steps/steps.ts';
import type { HandoverContext } from './progress.ts';

export const keepsUnchanged = (plan: Plan): boolean => traitsOf(plan.state).keepsUnchanged;

/** Whether companions or jobs may run beside the main process. Kept processes get their jobs from the binding. */
export const mayHaveJoined = (plan: Plan): boolean => joinedNames(plan.launch).length > 0 || keepsUnchanged(plan);

/** Tells a stop which build comes next, so that the processes which it does not change keep running. */
export const keptFor = (e: DeployEvidence, { plan, release }: Deployable): NextBuild =>
  keepsUnchanged(planOf(e, plan)) ? { next: { plan, release } } : {};

/**
 * What a handover's stops may leave running: nothing if the operator asked for a restart, or if a failure would
 * restore the backup: a process that kept running could write what the backup lacks (P6).
 */
export function keptInHandover({ tx, e, kind, handover }: HandoverContext): NextBuild {
  const migration = fencedMigration(tx);
  const stopsAll = migration === undefined ? tx.request.kind === 'restart' : migration.keepsUnchanged !== true;
  return kind === 'deployment' && stopsAll ? {} : keptFor(e, handover.successor.subject);
}

/** A failed automatic restart is tried again, so the processes that did start may keep running. */
export const keptAfterAbort = (tx: TransactionRecord, e: DeployEvidence, subject: Deployable): NextBuild =>
  tx.request.kind === 'continuity' ? keptFor(e, subject) : {};

/**
 * Says whether a start runs the one-off programs. They are a deployment's migration, so restarts and all rollbacks skip
 * them. Only an operator's restart repeats a repair of the data that has failed, because the site is down meanwhile.
 */
export function oneOffsOf({ tx, e, kind, plan }: Pick<HandoverContext, 'tx' | 'e' | 'kind' | 'plan'>): {
  readonly runsOneOffs?: true;
  readonly isBehindData?: true;
  readonly retriesRepairs?: true;
} {
  if (tx.request.kind === 'restart' && keepsUnchanged(plan)) return { retriesRepairs: true };
  if (kind !== 'deployment' || !keepsUnchanged(plan)) return {};
  if ((tx.migration?.migrations.length ?? 0) > 0) return { runsOneOffs: true };
  return tx.request.kind === 'up' && isBehindData(recordedVersion(e), codeVersionOfPlan(plan))
    ? { isBehindData: true }
    : {};
}

/** Stops the processes that belong to no activation, and waits for the proof (I10). */
export function* stopKept(
  e: DeployEvidence,
  asks: Omit<EffectOf<'stop-kept'>, 'kind'>,
  untilMs: RetryOptions['untilMs'] = null,
): Steps {
  const effect = { kind: 'stop-kept', ...asks } as const;
  const waiting = { what: 'the remaining containers to stop', remedy: 'idunn doctor', untilMs };
  const answer = yield* retryForever(e, effect, waiting);
  if (answer.kind !== 'gone') yield repeat(e, effect, waiting);
}

/** Stops all processes that an ended launch has left running. With `isFinal`, no start on this machine follows. */
export function* stopKeptAfter(
  e: DeployEvidence,
  plan: Plan,
  activation: string,
  ending: Pick<EffectOf<'stop-kept'>, 'isFinal'> = {},
): Steps {
  const asks = { round: `after ${activation}`, graceMs: plan.deadlines.stopMs, ...ending };
  if (keepsUnchanged(plan)) yield* stopKept(e, asks);
}
