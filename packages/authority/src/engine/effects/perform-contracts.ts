import { type Outcome, ok } from '@idunn/kernel';
import {
  type ContractChange,
  type ContractComparison,
  type ContractVerdict,
  contractChanges,
  pairOf,
} from '@idunn/release';
import type { EffectOf } from '../../decisions/steps/effects.ts';
import { type Performing, planOf } from './performing.ts';

const unknown = (because: string) => ok<ContractVerdict>({ verdict: 'unknown', because, words: [] });

/** Compares the contract documents that differ according to the records. Only those are read and need a checker. */
export async function compareContracts(
  context: Performing,
  { old, subject, allowed }: EffectOf<'compare-contracts'>,
): Promise<Outcome<ContractComparison>> {
  const sideOf = async (key: string) => {
    const incarnation = await context.library.incarnation(key);
    if (incarnation === null) throw new Error(`the incarnation ${key} is not recorded`);
    return [await planOf(context, incarnation), incarnation.release] as const;
  };
  const changes = contractChanges(await sideOf(old), await sideOf(subject.incarnation));
  const pair = pairOf(changes);
  const verdicts = [];
  for (const change of changes) {
    // Skip the checker for an allowed pair: no verdict could refuse it, and a hung checker must not delay an urgent
    // rollback.
    const judged = pair === allowed ? unknown('it is allowed') : await judge(context, change);
    if (!judged.ok) return judged;
    verdicts.push({ id: change.old.id, ...judged.value });
  }
  return ok({ pair, verdicts });
}

async function judge(
  { machine, target, signal, progress }: Performing,
  { old, next }: ContractChange,
): Promise<Outcome<ContractVerdict>> {
  if (next === null) return unknown('the candidate does not have it');
  if (next.kind !== old.kind) return unknown(`its kind changes from ${old.kind} to ${next.kind}`);
  if (machine.contracts === undefined) return unknown('this machine runs no checkers');
  progress({ step: 'contracts', text: `comparing ${old.id}` });
  return machine.contracts.check({ target, old, next }, signal);
}
