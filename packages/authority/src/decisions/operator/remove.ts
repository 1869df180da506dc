import { refusal } from '@idunn/kernel';
import { isFurther } from '../../model/replica-name.ts';
import { requesterIn } from '../../records/requester.ts';
import { flipsOf, lastServed } from '../../records/target.ts';
import type { StateOf, TransactionRecord } from '../../records/transaction.ts';
import { neededBy } from '../checks/graph.ts';
import { whyNotForgotten } from '../migration/cut.ts';
import { conclude, type Decision, persist, resultAbout } from '../steps/decision.ts';
import type { TargetPart } from '../steps/effects.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { attempt, decideBy, type FallibleSteps, fail, failOn, retryForever, type Steps } from '../steps/steps.ts';
import { stopNote } from './freeze.ts';
import { takeToStop } from './stop-everything.ts';

/**
 * `idunn remove` begins like `idunn down`. It cannot be undone, so a freeze blocks it (I8). It is refused instead of
 * waiting, because no other command can be queued behind it.
 */
export function* beginRemoval(tx: TransactionRecord, e: DeployEvidence): FallibleSteps<Decision> {
  const dependents = neededBy(e);
  if (dependents !== null) {
    const remedy = 'Take those down first, or deploy them without the dependency.';
    yield fail(refusal('provider-in-use', `${tx.target} is needed by ${dependents}.`, { remedy }));
  }
  if (tx.request.kind === 'remove' && !tx.request.deleteState) yield* failOn(whyNotForgotten(e.target));
  const taking = yield* takeToStop(tx, e);
  // The command that removes a further replica has already read the freeze, or is a `down`, which no freeze blocks.
  if (isFurther(tx.target)) return taking;
  const plan = (lastServed(e.target) ?? flipsOf(e.target)[0])?.plan ?? null;
  const freeze = yield* attempt(e, { kind: 'read-freeze', plan }, { what: 'the freeze on the service', untilMs: null });
  if (freeze.kind === 'unknown') yield fail(refusal('removal-frozen', `A freeze cannot be read: ${freeze.because}`));
  if (freeze.kind === 'seen') {
    const reason = `${tx.target} is under ${stopNote('freeze', freeze.value)}.`;
    yield fail(refusal('removal-frozen', reason, { remedy: `Clear it first: ${freeze.value.clearedBy}` }));
  }
  return { ...taking, freeze: { phase: 'planned', record: null, admittedAt: e.now } };
}

const WHAT: Readonly<Record<TargetPart, string>> = {
  route: 'the proxy to remove the route',
  observer: 'the observer to forget the service',
  state: 'the deletion of its state',
  files: 'the deletion of its files',
  records: 'the deletion of its records',
};

/** `removing`: the records locate everything else, so they are deleted only after the rest is recorded as gone (I6). */
export function* decideRemoving(tx: TransactionRecord, e: DeployEvidence, state: StateOf<'removing'>): Steps<Decision> {
  if (!state.cleared) {
    // The route and the files belong to the whole target, so the removal of a further replica leaves them.
    if (!isFurther(tx.target)) yield* erasePart(tx, e, 'route');
    yield* erasePart(tx, e, 'observer');
    if (tx.request.kind === 'remove' && tx.request.deleteState) yield* erasePart(tx, e, 'state');
    if (!isFurther(tx.target)) yield* erasePart(tx, e, 'files');
    return persist({ ...state, cleared: true });
  }
  yield* erasePart(tx, e, 'records');
  return conclude(state, 'done', resultAbout(null, null), { forgets: true });
}

/** A removal cannot be undone. If a part cannot be deleted, Idunn opens an incident and retries until it succeeds. */
function* erasePart(tx: TransactionRecord, e: DeployEvidence, part: TargetPart): Steps {
  const effect = { kind: 'erase', part, transaction: tx.id, by: requesterIn(tx) } as const;
  const next = decideBy(retryForever(e, effect, { what: WHAT[part], untilMs: null }));
  if (next !== 'erased') yield next.kind === 'wait' ? { ...next, incident: 'removal-incomplete' } : next;
}
