// Takes over the data and the ports of a program that Idunn does not run, in a first deployment. Idunn never writes to
// that program's own data, which therefore serves as the backup (C5).
import { takeOverWords, traitsOf } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import type { MoveInStep } from '../../ports/migration-port.ts';
import { type Migration, movesFrom } from '../../records/migration.ts';
import { stopPredecessors } from '../handover/fence.ts';
import { stopKeptAfter } from '../handover/kept.ts';
import type { HandoverContext } from '../handover/progress.ts';
import { holdRoute } from '../handover/route-hold.ts';
import { beginReturn } from '../recovery/abandon.ts';
import { spend } from '../recovery/clearing.ts';
import { type Decision, type Persist, persist, resultAbout } from '../steps/decision.ts';
import type { EffectOf } from '../steps/effects.ts';
import { attempt, bestEffort, type FallibleSteps, retryForever, type Steps } from '../steps/steps.ts';
import { awaitRows, finishMove, isVacant } from './rows.ts';

const effectOf = ({ handover }: HandoverContext, step: MoveInStep): EffectOf<'move-in'> => ({
  kind: 'move-in',
  subject: handover.successor.subject,
  step,
});

/** Stops the old program and finishes the copy. The lease moves first, so that every failure ends in `undoMoveIn`. */
export function* moveIn(h: HandoverContext, migration: Migration): FallibleSteps<Persist> {
  const { e, plan, progress, untilMs } = h;
  const { name } = takeOverWords(movesFrom(migration));
  if (!isVacant(h)) {
    if (progress.at === 'unreadable') yield awaitRows(h, progress.detail);
    yield* stopPredecessors(h);
    yield* finishMove(h, migration.from);
  }
  if (plan.route !== null) {
    yield* attempt(e, effectOf(h, 'free-ports'), { what: `the ${name} to free its port`, untilMs });
    // Publish the empty route only once. A second publication would end the hold that an earlier daemon began.
    if (e.route.kind !== 'seen')
      yield* bestEffort(e, { kind: 'empty-route', plan: h.handover.successor.subject.plan }, 'the router to listen');
    yield* holdRoute(h);
  }
  const copying = { what: `the ${name} to stop, and the rest of its data`, untilMs };
  const { warnings } = yield* attempt(e, effectOf(h, 'copy'), copying);
  const changes = { clock: 'restart', ...(warnings.length > 0 && { warnings }) } as const;
  return persist(h.state, { migration: { ...migration, step: 'ran' }, ...changes });
}

/** Starts the old program again, unless its data may lack a write that the candidate has acknowledged (P6). */
export function* undoMoveIn(h: HandoverContext, migration: Migration, why: Refusal): Steps<Decision> {
  const { e, plan, handover } = h;
  const { subject, launch } = handover.successor;
  if (migration.step === 'proven') return keepCandidate(h, migration, why);
  const { name } = takeOverWords(movesFrom(migration));
  const waiting = { what: `the ${name} to start again`, untilMs: null };
  yield* spend(e, launch, plan, { wholeTree: true, graceMs: plan.deadlines.relinquishMs });
  yield* stopKeptAfter(e, plan, launch.id, { isFinal: true });
  if (migration.served) {
    const { mayHaveServed } = yield* retryForever(e, effectOf(h, 'check'), waiting);
    if (mayHaveServed) return keepCandidate(h, migration, why);
  }
  if (plan.route !== null) yield* retryForever(e, { kind: 'remove-route', plan: subject.plan }, waiting);
  const { warnings } = yield* retryForever(e, effectOf(h, 'return'), waiting);
  const shared = migration.step === 'migrated' ? traitsOf(plan.state).unprotected : [];
  const except = shared.length === 0 ? '' : `, except for what the new version wrote to ${shared.join(', ')}`;
  const result = warnings.join(' ') || `The ${name} is as it was${except}.`;
  const told = { ...why, reason: `${why.reason}\n${result}` };
  return { ...beginReturn(e, handover, told), migration: { ...migration, step: 'restored' } };
}

function keepCandidate({ tx, state, handover }: HandoverContext, failed: Migration, why: Refusal): Persist {
  const { failure: _, ...migration } = failed;
  const { name, startByHand } = takeOverWords(movesFrom(migration));
  const reason =
    `${why.reason}\nClients may have written to the new version, so the ${name} stays stopped. ` +
    'The new version is started again and again.';
  const remedy =
    `Correct the cause, and run idunn up ${tx.target}. To go back, and lose those writes, run ` +
    `idunn remove ${tx.target} --delete-state. Then ${startByHand}.`;
  const stuck = refusal(why.code, reason, { remedy, ...(why.detail !== undefined && { detail: why.detail }) });
  const result = { outcome: 'operator-required', ...resultAbout(handover.successor.subject, stuck) } as const;
  return persist({ ...state, stuck }, { migration, result });
}
