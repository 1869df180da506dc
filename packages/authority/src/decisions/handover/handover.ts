import { recordProven } from '../migration/migrating.ts';
import { giveWayIfStuck } from '../recovery/supersede.ts';
import { checkPermit } from '../revocation/gate.ts';
import { endIfStateWent } from '../state/steps.ts';
import { isPast } from '../steps/deadline.ts';
import type { Decision } from '../steps/decision.ts';
import { decideBy, type FallibleSteps, inPhase } from '../steps/steps.ts';
import { admit, checkLeaseAndRoute, recordPhases } from './admission.ts';
import { startCompanions, stopCompanions } from './companions.ts';
import { moveLease, stopIncumbentWrites } from './fence.ts';
import { awaitActive, awaitReady, grant, observeRoute, passGate, publishRoute } from './granted.ts';
import { checkDeadline, checkLeaseRow } from './handover-checks.ts';
import type { HandoverContext } from './progress.ts';
import { quiesceRoute } from './quiesce.ts';
import { holdRoute, keepHolding } from './route-hold.ts';
import { recover, runSuccessor } from './successor.ts';

/**
 * The whole handover, shared by deployments, restarts and rollbacks. Its intent is already durable, and the lease row
 * shows its progress (I6). Steps for state or a route do nothing if the target has none.
 */
function* handOver(h: HandoverContext): FallibleSteps<Decision> {
  yield* checkPermit(h);
  yield* endIfStateWent(h);
  yield* checkLeaseRow(h);
  yield* checkDeadline(h);
  yield* runSuccessor(h);
  if (h.progress.at !== 'granted') {
    yield* stopCompanions(h);
    yield* quiesceRoute(h);
    yield* holdRoute(h);
    yield* stopIncumbentWrites(h);
    // The next decision finds the lease moved, and continues below.
    return yield* moveLease(h);
  }
  const { epoch } = h.progress;
  yield* grant(h, epoch);
  yield* passGate(h);
  yield* awaitActive(h, epoch);
  yield* inPhase('ready-observed', awaitReady(h, epoch));
  yield* inPhase('ready-observed', recordProven(h));
  yield* inPhase('route-published', publishRoute(h));
  yield* inPhase('route-observed', observeRoute(h));
  yield* inPhase('route-observed', startCompanions(h));
  yield* inPhase('route-observed', recordPhases(h, epoch));
  const confirmation = yield* inPhase('route-observed', checkLeaseAndRoute(h, epoch));
  return { ...admit(h, epoch, confirmation), reached: 'route-observed' };
}

/** Runs the handover. If a step fails, `recover` relaunches the successor or rolls back. */
export function decideHandover(h: HandoverContext): Decision {
  const superseded = giveWayIfStuck(h).next();
  if (superseded.done !== true) return superseded.value;
  // Finish a partial lease move even past the deadline, because a rollback needs rows that agree (I6, I9).
  const isOverdue = h.progress.at === 'moving' && !h.persistent && isPast(h.e, h.untilMs);
  const next = decideBy(handOver(isOverdue ? { ...h, untilMs: null } : h));
  const decision = next.kind === 'failure' ? decideBy(recover(h, next.why)) : next;
  const flag = isOverdue && decision.kind === 'wait' ? ({ incident: 'fence-not-proven' } as const) : {};
  const reached = h.progress.at === 'granted' ? 'write-lease-granted' : 'incumbent-fenced';
  return keepHolding(h, { reached, ...decision, ...flag });
}
