import type { Refusal } from '@idunn/kernel';
import { loginState } from '../../model/replica-plan.ts';
import type { LeasePosition } from '../../records/handover.ts';
import { overlapsAfterGrant } from '../../records/migration.ts';
import { echoOf } from '../candidate/echo.ts';
import { advanceLaunch, exited, issuedBy } from '../candidate/launch.ts';
import { runsBeside, unrecordedBlocker } from '../checks/lease-check.ts';
import { checkFiles, recordWarning } from '../checks/release-files.ts';
import {
  checksLeaseRow,
  handoverEndsFirst,
  handoverStandsAlone,
  isGated,
  runsBeforeGrant,
  standsAlone,
} from '../checks/strategy.ts';
import { abandon } from '../recovery/abandon.ts';
import { endProcess } from '../recovery/clearing.ts';
import { leastEpoch } from '../region/home.ts';
import { setSizeOf } from '../replicas/count.ts';
import { firstPresenceUntilMs, isPast, nextLookMs } from '../steps/deadline.ts';
import { type Decision, persist, wait } from '../steps/decision.ts';
import { type DeployEvidence, isGone } from '../steps/evidence.ts';
import { bestEffort, decideBy, type FallibleSteps, fail, type Steps } from '../steps/steps.ts';
import { stopCompanions } from './companions.ts';
import { stopPredecessors } from './fence.ts';
import { keptInHandover, oneOffsOf } from './kept.ts';
import { amend, type HandoverContext, holderIn, mayAbort, mayBeGranted } from './progress.ts';
import { quiesceRoute } from './quiesce.ts';
import { holdRoute } from './route-hold.ts';

/** Ensures that the successor is running. Launches it if it cannot overlap, or if its last launch exited. */
export function* runSuccessor(h: HandoverContext): FallibleSteps {
  const { e, progress } = h;
  const { id } = h.handover.successor.launch;
  if (progress.at === 'relaunched') yield decideBy(launchSuccessor(h, progress.row));
  // Finish a partial lease move even if the successor is dead.
  if (progress.at === 'moving') return;
  if (mayBeLockedOut(h)) yield* holdRoute(h);
  if (isGone(e, id) || mayBeLockedOut(h)) yield fail(exited(id));
  // A lost gated pod counts as an exit. The cluster does not replace it, and a restart has no deadline that would end
  // the wait (I9).
  if (isGated(h.plan) && e.pods?.kind === 'seen' && e.pods.value.lost !== undefined) yield fail(exited(id));
}

/**
 * True if the returning incumbent's database role may be locked. No role is opened twice, so even an incumbent that
 * survived its stop must return as a new activation (P2).
 */
const mayBeLockedOut = ({ kind, e, handover, plan }: HandoverContext): boolean =>
  kind === 'return' && handover.relaunches === 0 && loginState(plan) !== null && handoverEndsFirst(e, handover);

function* launchSuccessor(h: HandoverContext, row: LeasePosition | null): FallibleSteps<Decision> {
  const { tx, e, handover, plan, untilMs } = h;
  const { subject, launch } = handover.successor;
  if (handoverStandsAlone(e, handover)) {
    yield* stopCompanions(h);
    yield* quiesceRoute(h);
    yield* holdRoute(h);
    yield* stopPredecessors(h);
    const blocked = besideNobody(h);
    if (blocked !== null) return blocked;
  }
  if (checksFiles(h)) yield* awaitSealedFiles(h);

  // For a restart, the binding sets how long the program may take to send a presence.
  const muteAtMs = h.kind === 'restart' ? null : firstPresenceUntilMs(tx, handover, e, plan);
  const alone = handover.direction === 'back';
  const size = setSizeOf(tx, e, plan);
  const next = yield* advanceLaunch({ e, subject, untilMs, muteAtMs, alone, size, ...oneOffsOf(h) }, launch);
  if (next.kind === 'spent') return relaunch(h);
  if (next.kind === 'advanced') {
    const since = next.launch.step === 'current' ? { launchedAt: e.now } : {};
    return amend(h, { ...since, successor: { subject, launch: next.launch } });
  }

  const time = h.kind === 'return' ? {} : { foreignMs: ownStartMs(e, launch.id) };
  if (row === null) return persist(h.state, time);
  const hasEchoed =
    checksLeaseRow(plan) && (yield* echoOf(e, subject.plan, next.launch, handover.predecessors, untilMs));
  const echoed = hasEchoed ? [...handover.echoed, launch.id].slice(-64) : handover.echoed;
  const epoch = Math.max(row.epoch, e.target.highestEpoch, leastEpoch(e.home)) + 1;
  const move = { from: row, to: { epoch, activation: launch.id } };
  return { ...amend(h, { move, echoed }), ...time, target: { highestEpoch: epoch } };
}

/** True if the next launch is of a release whose process exited during this transaction. */
export const checksFiles = ({ kind, handover }: HandoverContext): boolean =>
  (kind === 'return' || handover.stopsFirst === true) && handover.successor.launch.step === 'issued';

/** An incumbent that has exited is relaunched only if its files still match the seal (I2). */
function* awaitSealedFiles({ tx, e, plan, handover, untilMs }: HandoverContext): Steps {
  const { subject, launch } = handover.successor;
  const files = yield* checkFiles(e, subject, plan, launch.id);
  if (files.ok) return yield* recordWarning(tx, files.value);
  const later = { untilMs, wakeAtMs: nextLookMs(e), incident: 'release-altered' } as const;
  yield wait(`the earlier release: ${files.refusal.reason}`, files.refusal.remedy, later);
}

/** Restored records may omit a running process. A successor that cannot overlap waits for that process (I10). */
export function besideNobody({ e, plan, handover, untilMs }: HandoverContext): Decision | null {
  const { step } = handover.successor.launch;
  if (!standsAlone(plan) || (step !== 'issued' && step !== 'minted')) return null;
  const beside = runsBeside(e);
  if (beside === null) return null;
  const wakeAtMs = nextLookMs(e);
  const { remedy, incident } = unrecordedBlocker(e);
  return wait(beside, remedy, { untilMs, wakeAtMs, incident });
}

/** The time from start to `warming` counts as the program's, not Idunn's. */
function ownStartMs(e: DeployEvidence, id: string): number {
  const startedMs = e.answers[`start ${id}`]?.atMs;
  return startedMs === undefined ? 0 : Math.max(0, e.now.monotonicMs - startedMs);
}

/** Nothing serves after the incumbent was stopped. One exit may be bad luck. After the second, Idunn rolls back. */
const EXITS_BEFORE_RETURN = 2;

/**
 * Handles a successor that died or misbehaved. Idunn aborts if nothing has moved, and otherwise relaunches it or rolls
 * back (I6).
 */
export function* recover(h: HandoverContext, why: Refusal): Steps<Decision> {
  const { e, handover } = h;
  if (mayAbort(h)) return yield* abandon(h, why, false);
  const endsFirst = handoverEndsFirst(e, handover);
  // If a service exited during its own migration, do not run it on the partly migrated data.
  const mayHaveWritten = mayBeGranted(handover) || runsBeforeGrant(h.plan);
  const isTorn = handover.migrates === true && e.target.cut?.whole === false && mayHaveWritten;
  const mustNotRelaunch =
    isTorn || overlapsAfterGrant(h.tx) || (endsFirst && handover.relaunches + 1 >= EXITS_BEFORE_RETURN);
  const isHopeless = why.code !== 'candidate-exited' || mustNotRelaunch;
  // An automatic restart is not relaunched here, because the restart controller begins a new transaction for each
  // launch.
  if (h.kind === 'restart' || (isHopeless && !h.persistent)) return yield* abandon(h, why, true);

  const { launch } = handover.successor;
  yield* endProcess(e, launch, h.plan, { wholeTree: endsFirst, ...keptInHandover(h) });
  yield* bestEffort(e, { kind: 'retire', activation: launch.id }, 'the ended process’s runtime files to be removed', 1);
  return relaunch(h);
}

/** Delay between relaunches: none before the first, then doubling up to a cap. */
const relaunchDelayMs = (relaunches: number): number =>
  relaunches === 0 ? 0 : Math.min(100 * 2 ** Math.min(relaunches - 1, 10), 5_000);

function relaunch(h: HandoverContext): Decision {
  const { tx, e, handover, untilMs } = h;
  const { subject, launch } = handover.successor;
  const startedMs = e.answers[`start ${launch.id}`]?.atMs;
  const wakeAtMs = startedMs === undefined ? null : startedMs + relaunchDelayMs(handover.relaunches);
  if (wakeAtMs !== null && !isPast(e, wakeAtMs)) {
    const remedy = 'idunn logs shows why the last one ended';
    return wait('the next attempt to start it', remedy, { untilMs, wakeAtMs });
  }

  const id = e.fresh.activation;
  const held = holderIn(e, handover);
  const next = amend(h, {
    ...(held === null ? {} : { held }),
    successor: { subject, launch: { step: 'issued', id } },
    spent: [...handover.spent, launch.id].slice(-64),
    relaunches: handover.relaunches + 1,
  });
  return { ...next, extra: [{ kind: 'activation', id, value: issuedBy(tx, e.now, subject, id) }] };
}
