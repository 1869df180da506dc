// The steps of a transaction that check or record which state belongs to the target (I15).

import type { Plan } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { requesterIn } from '../../records/requester.ts';
import { onDuty, type TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { HandoverContext } from '../handover/progress.ts';
import { endProcess } from '../recovery/clearing.ts';
import { giveUp } from '../recovery/failing.ts';
import { type Decision, persist } from '../steps/decision.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import { attempt, type FallibleSteps, failOn, retryForever, type Steps } from '../steps/steps.ts';

type KnownState = Pick<TargetRecord, 'state'>;

const MARKER = 'the marker in the data directory';
const STARTING: ReadonlySet<string> = new Set(['up', 'rollback', 'restart']);
const BEFORE_HANDOVER: ReadonlySet<string> = new Set([
  'planned',
  'materialized',
  'sealed',
  'expected-published',
  'activation-issued',
  'candidate-started',
  'activation-observed',
  'warming',
]);

export const asksForNewState = ({ request }: TransactionRecord): boolean =>
  request.kind === 'up' && request.newState === true;

/** Whether this is an operator's command that would start a program, and has not touched the incumbent yet. */
export const isAboutToStart = ({ request, state }: TransactionRecord): boolean =>
  STARTING.has(request.kind) && BEFORE_HANDOVER.has(state.phase);

/**
 * A command fails immediately if the state is gone. Every other transaction waits, because the engine refuses its
 * effects.
 */
export function withoutState(tx: TransactionRecord, e: DeployEvidence): Decision | null {
  const gone = e.state?.gone ?? null;
  if (gone === null || !isAboutToStart(tx)) return null;
  // Planning handles two cases itself: `--new-state`, and a move to another machine, which has its own refusal.
  const isLeftToPlanning = tx.state.phase === 'planned' && (asksForNewState(tx) || e.boundTo !== undefined);
  return isLeftToPlanning ? null : giveUp(tx, e, gone);
}

/** `--new-state`: whatever the root holds becomes the target's state. Nothing in it is deleted. */
export function* beginNewState(tx: TransactionRecord, e: DeployEvidence, { state }: Plan): FallibleSteps {
  if (state === null || !asksForNewState(tx) || e.target.state?.begun?.transaction === tx.id) return;
  yield* failOn(whyNotElsewhere(e, state.root));
  const effect = { kind: 'mark-state', state, marking: 'anew' } as const;
  const id = yield* attempt(e, effect, { what: MARKER, untilMs: null, failFast: true });
  const begun = { transaction: tx.id, ...requesterIn(tx), at: e.now };
  const warnings = [`${tx.actor} began a new state with what ${state.root} holds now. No store in it was deleted.`];
  yield persist(tx.state, { target: { state: { id, begun } }, warnings });
}

/**
 * Refuses `--new-state` with a changed root while the target is up. The option takes effect before the build, so the
 * current release could never start again on its own root.
 */
function whyNotElsewhere(e: DeployEvidence, root: string): Refusal | null {
  const { target } = e.target;
  const current = onDuty(e.target);
  const currentRoot = (current && planOf(e, current.plan).state?.root) ?? root;
  if (currentRoot === root) return null;
  const remedy = `Run idunn down ${target}, then this command again.`;
  return refusal('state-gone', `${target} runs on the state in ${currentRoot}, and the binding now names ${root}.`, {
    remedy,
  });
}

/** Records the data that a restore or a region has put in place as the known state. */
export function* acceptState(e: DeployEvidence, { state }: Plan, untilMs: number | null = null): Steps<KnownState> {
  if (state === null || e.state === undefined) return {};
  const id = yield* retryForever(e, { kind: 'mark-state', state, marking: 'accept' }, { what: MARKER, untilMs });
  return id === e.target.state?.id ? {} : { state: { id } };
}

/** The first admission records the state's id. Each later admission records the epoch that the state has reached. */
export function knownAtAdmission({
  tx: { request },
  e: { target, state },
  handover: { origin },
}: HandoverContext): KnownState {
  const id = target.state?.id ?? state?.id ?? null;
  if (id === null) return {};
  // Before its intent, a handover writes a claim with an epoch above the row's. A stranded replica's handover writes no
  // claim.
  const hasClaimed = origin !== null && !(request.kind === 'continuity' && request.cause === 'stranded');
  return { state: { ...target.state, id, ...(hasClaimed && { epoch: origin.epoch + 1 }) } };
}

/**
 * An unmodified program opens its stores some time after its grant. If the state disappeared meanwhile, the program may
 * have created empty stores, and would keep using them after the disk returns. So Idunn stops it and relaunches it
 * later.
 */
export function* endIfStateWent({ e, plan, handover }: HandoverContext): Steps {
  const { launch } = handover.successor;
  if ((e.state?.gone ?? null) === null || plan.state?.lease !== 'file' || launch.step !== 'current') return;
  const isGranted = Object.values(e.answers).some(
    ({ effect, outcome }) => effect.kind === 'grant' && effect.grant.activation === launch.id && outcome.ok,
  );
  if (isGranted) yield* endProcess(e, launch, plan, { wholeTree: true });
}
