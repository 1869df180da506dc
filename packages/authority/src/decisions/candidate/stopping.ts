import type { Plan } from '@idunn/config';
import type { TransactionRecord } from '../../records/transaction.ts';
import { incumbentsOf, runsBeside, unprovableEnd, unrecordedBlocker, untakeable } from '../checks/lease-check.ts';
import { runsBeforeGrant, standsAlone } from '../checks/strategy.ts';
import { passFreeze } from '../operator/freeze.ts';
import { announce } from '../region/announce.ts';
import type { Persist } from '../steps/decision.ts';
import { can, type DeployEvidence } from '../steps/evidence.ts';
import { attempt, type FallibleSteps, failOn } from '../steps/steps.ts';
import {
  awaitLease,
  awaitManager,
  awaitObserver,
  awaitRestart,
  blockedBy,
  type CandidateContext,
  recordIntent,
  writeClaim,
} from './intent.ts';
import { prepareLease } from './launch.ts';

/**
 * True if the handover must stop the old processes before it starts the candidate. That is so if the candidate cannot
 * overlap, and an incumbent or an unknown process runs or holds the lease. A program without a gate that cannot overlap
 * stops first even if no process is seen, because a PostgreSQL role may still be open.
 */
export const stopsFirst = (tx: TransactionRecord, e: DeployEvidence, plan: Plan): boolean =>
  (tx.stopsFirst ?? standsAlone(plan)) &&
  (runsBeforeGrant(plan) || incumbentsOf(e).length > 0 || isHeldBySomebody(e) || runsBeside(e) !== null);

const isHeldBySomebody = ({ rows }: DeployEvidence): boolean =>
  rows.kind === 'seen' && Object.values(rows.value).some(({ activation }) => activation !== null);

/** Records the intent before the launch. The handover stops the incumbent and only then starts the candidate. */
export function* prepareStop(at: CandidateContext): FallibleSteps<Persist> {
  const { tx, e } = at;
  yield* failOn(unprovableEnd(e, incumbentsOf(e)));
  yield* awaitManager(at);
  yield* awaitObserver(at);
  yield* awaitRestart(at);
  yield* blockedBy(at, untakeable(tx, e, at.plan));
  yield* tryRoute(at);
  yield* prepareLease(e, at.subject, at.untilMs);
  const lease = yield* awaitLease(at);
  yield* blockedBy(at, runsBeside(e), unrecordedBlocker(e));
  const freeze = yield* passFreeze(tx, e, 'activation-issued');
  yield* announce(at);
  yield* writeClaim(at, lease);
  return { ...recordIntent(at, lease, []), freeze };
}

/** The id under which a route is staged only to be checked. It is never published. */
export const TRIAL = 'trial';

/**
 * An operator's proxy or a cluster may be down, may have been edited, or may reject the route. Check this while the
 * incumbent still serves (I7).
 */
function* tryRoute({ e, subject, plan: { route, launch }, untilMs }: CandidateContext): FallibleSteps {
  if (route === null || (route.proxy === undefined && !can(e).runsPods) || launch.endpoint === null) return;
  const backend = { host: launch.endpoint.host, port: launch.endpoint.fromPort };
  const members = [{ incarnation: subject.incarnation, activation: TRIAL, backend }];
  const what = 'the proxy to validate the proposed route';
  yield* attempt(e, { kind: 'stage-route', plan: subject.plan, members }, { what, untilMs });
}
