import { traitsOf } from '@idunn/config';
import type { Refusal } from '@idunn/kernel';
import { breaksIncumbent, type Migration, movesFrom } from '../../records/migration.ts';
import { runsBeforeGrant } from '../checks/strategy.ts';
import { type HandoverContext, mayBeGranted } from '../handover/progress.ts';
import { type Persist, persist, resultAbout } from '../steps/decision.ts';
import { planOf } from '../steps/evidence.ts';
import { fitsCut, givenUp, withRefusal } from './cut.ts';
import { isOvertaken } from './rows.ts';

/**
 * Decides what follows when the candidate fails on the migrated state. `'return'` means a rollback without a restore. A
 * `Persist` either begins the undo or calls the operator. The backup is restored only if no client can have written
 * since. A service without a route needs no client, so it may have written as soon as it ran (P6).
 */
export function wayOut(h: HandoverContext, migration: Migration, why: Refusal): Persist | 'return' {
  const { e, plan, handover, state } = h;
  if (isOvertaken(h)) return 'return';
  const mayHaveRun = mayBeGranted(handover) || runsBeforeGrant(plan);
  const worksUnrouted = plan.route === null || traitsOf(plan.state).bypassesRoute;
  const mayHaveServed = migration.step === 'proven' || (worksUnrouted && mayHaveRun);
  const served = mayHaveServed ? ({ served: true } as const) : {};
  const undoing = persist(state, { migration: { ...migration, ...served, failure: why }, clock: 'restart' });
  if (movesFrom(migration)) return undoing;
  if (migration.withoutBackup || migration.keepsUnchanged) return 'return';

  const { cut } = e.target;
  if (cut === undefined) throw new Error('a candidate is launched only after its cut');
  const incumbentSurvives = !breaksIncumbent(migration);
  // A migration that keeps the schema leaves a state that the incumbent can open, as after any deployment.
  const keepsSchema = migration.from === migration.to && migration.reversible && migration.earlier === undefined;
  if (mayHaveServed && keepsSchema && incumbentSurvives) return 'return';
  if (!cut.whole || (migration.reversible && !mayHaveServed)) return undoing;
  const [incumbent] = handover.predecessors;
  const incumbentFits =
    incumbent !== undefined && migration.kind === 'migrate' && fitsCut(cut, planOf(e, incumbent.plan));
  if (incumbentFits && incumbentSurvives) return 'return';

  const lost = mayHaveServed ? 'A restore would drop what the new version has written since. ' : '';
  const stuck = givenUp(why, cut, plan, `${lost}The new version is started again and again.`);
  const result = { outcome: 'operator-required', ...resultAbout(handover.successor.subject, stuck) } as const;
  return persist({ ...state, stuck }, { result, cut: withRefusal(cut, stuck) });
}
