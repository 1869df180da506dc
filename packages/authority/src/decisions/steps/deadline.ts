import type { PhaseDeadlines, Plan } from '@idunn/config';
import { type Moment, type Refusal, refusal } from '@idunn/kernel';
import { countedFromMs, UNNOTICED_MS } from '../../model/machine-evidence.ts';
import type { Phase } from '../../model/phase.ts';
import { phaseRow } from '../../model/phase-table.ts';
import { targetOf } from '../../model/replica-name.ts';
import type { Handover } from '../../records/handover.ts';
import { fencedMigration } from '../../records/migration.ts';
import { isInStages, type TransactionRecord } from '../../records/transaction.ts';
import type { CommonEvidence, DeployEvidence } from './evidence.ts';

/** The deadline for resolving and compiling a plan. No plan can set it. */
export const PLAN_DEADLINE_MS = 120_000;
/** The extra time for planning, if it has to install a language or a package tool. */
export const TOOLS_DEADLINE_MS = 1_800_000;
/** How long a command waits for a transaction that may never succeed, before it makes that transaction yield. */
export const PATIENCE_MS = 30_000;
/** The polling interval for a condition that no event announces. */
export const LOOK_AGAIN_MS = 500;

export const nextLookMs = (e: CommonEvidence): number => e.now.monotonicMs + LOOK_AGAIN_MS;

/** The path of a target's binding, relative to the fleet's directory. */
export const bindingFile = (target: string): string => `bindings/${targetOf(target)}.toml`;

/** Adds the setting whose time ran out, its value and its file to a refusal's remedy. */
export function overdue(why: Refusal, plan: Pick<Plan, 'target' | 'deadlines'>, name: keyof PhaseDeadlines): Refusal {
  const setting = `deadlines.${name.replace(/Ms$/, '_ms')} = ${plan.deadlines[name]}`;
  return { ...why, remedy: `${why.remedy} The time limit was ${setting} in ${bindingFile(plan.target)}.` };
}

export const outOfTime = (reason: string, ...limit: [Pick<Plan, 'target' | 'deadlines'>, keyof PhaseDeadlines]) =>
  overdue(refusal('phase-deadline', reason), ...limit);

/** A refusal for `PLAN_DEADLINE_MS`, which has no setting to name. */
export const outOfPlanningTime = (reason: string, remedy: string): Refusal =>
  refusal('phase-deadline', reason, {
    remedy: `${remedy} The time limit was a fixed ${PLAN_DEADLINE_MS / 1_000} s, which no setting changes.`,
  });

/** The refusal for late planning. It suggests `idunn plan`, which fills the same cache and has no deadline. */
export const unplanned = (target: string, { installsTools }: DeployEvidence): Refusal =>
  installsTools
    ? refusal('phase-deadline', `The tools were not installed within ${TOOLS_DEADLINE_MS / 60_000} minutes.`, {
        remedy: 'Repeat this command, which goes on with what was downloaded.',
      })
    : outOfPlanningTime(
        'No plan could be made in time.',
        `If the repository is large or a download slow, run idunn plan ${targetOf(target)}, which fetches for ` +
          'as long as it takes. Then repeat this command.',
      );

/** `overdue` for the phase's own deadline. */
export function overdueIn(why: Refusal, plan: Plan, phase: Phase): Refusal {
  const name = phaseRow(phase).deadline.at(-1);
  return name === undefined ? why : overdue(why, plan, name);
}

/** A start script is observed as running only at its `exec`, so its own work gets the program's warming time. */
const scriptMs = ({ launch, deadlines }: Plan): number => (launch.becomes === undefined ? 0 : deadlines.warmingMs);

const total = (deadlines: PhaseDeadlines, names: readonly (keyof PhaseDeadlines)[]): number =>
  names.reduce((sum, name) => sum + deadlines[name], 0);

/** The transaction as decisions see it: deadlines are paused while its background work waits. This is not recorded. */
export const withoutWaits = (tx: TransactionRecord, { waitedMs }: DeployEvidence): TransactionRecord =>
  waitedMs === undefined ? tx : { ...tx, clock: { ...tx.clock, pausedMs: tx.clock.pausedMs + waitedMs } };

/** The phase's deadline in monotonic milliseconds; `null` if it has none or a freeze stops the clock (I8). */
export function deadlineMs(tx: TransactionRecord, phase: Phase, plan: Plan | null): number | null {
  // A restart has no deadline, because its candidate is the only running copy of the admitted release (I9).
  if (tx.clock.frozenSince !== null || tx.request.kind === 'continuity') return null;
  // A rollout may last for days. After a reboot, the new launch of its candidate gets the usual deadline.
  if (isInStages(tx) && (phase === 'warming' || fencedMigration(tx) !== undefined)) return null;
  return spanEndMs(tx, phase, plan);
}

/** When a command in `planned` stops waiting for an automatic restart. */
export const patientUntilMs = ({ clock }: TransactionRecord): number =>
  clock.startedAt.monotonicMs + clock.pausedMs + PATIENCE_MS;

export function plannedUntilMs(tx: TransactionRecord, { installsTools }: DeployEvidence): number | null {
  const untilMs = deadlineMs(tx, 'planned', null);
  return untilMs !== null && installsTools ? untilMs + TOOLS_DEADLINE_MS : untilMs;
}

/** When the phase's time is used up, even for a restart, which has no deadline. */
export function spanEndMs(tx: TransactionRecord, phase: Phase, plan: Plan | null): number | null {
  const { deadline } = phaseRow(phase);
  const spanMs = phase === 'planned' ? PLAN_DEADLINE_MS : plan === null ? 0 : total(plan.deadlines, deadline);
  if (spanMs === 0) return null;
  const scriptsMs = phase === 'candidate-started' && plan !== null ? scriptMs(plan) : 0;
  return tx.clock.startedAt.monotonicMs + tx.clock.pausedMs + spanMs + scriptsMs;
}

/**
 * The deadline for the first presence of a launch inside a handover. Each launch gets the full warming time. A launch
 * from an earlier boot has no deadline, because its process is gone. On another machine the process may have survived,
 * and gets the warming time again.
 */
export function firstPresenceUntilMs(
  { clock }: TransactionRecord,
  { launchedAt }: Handover,
  e: DeployEvidence,
  plan: Plan,
) {
  if (clock.frozenSince !== null || launchedAt === undefined) return null;
  const atMs = launchedAt.bootId === e.now.bootId ? launchedAt.monotonicMs : null;
  const fromMs = e.machine === undefined ? atMs : countedFromMs(e.machine, atMs ?? 0) + UNNOTICED_MS;
  return fromMs === null ? null : fromMs + plan.deadlines.warmingMs;
}

/**
 * True once the deadline has passed; `null` means no deadline. The two times belong to one boot, because `decide`
 * restarts the phase's clock after a reboot.
 */
export const isPast = (e: DeployEvidence, untilMs: number | null): boolean =>
  untilMs !== null && e.now.monotonicMs >= untilMs;

/** The time between two moments. `null` across a reboot, because two boots' monotonic times cannot be compared. */
export const sinceMs = (from: Moment, now: Moment): number | null =>
  from.bootId === now.bootId ? now.monotonicMs - from.monotonicMs : null;
