import { type Outcome, ok } from '@idunn/kernel';
import {
  type ContractChange,
  type ContractComparison,
  type ContractVerdict,
  contractChanges,
  pairOf,
} from '@idunn/release';
import type { EffectOf } from '../decisions/steps/effects.ts';
import { type Performing, planOf } from './performing.ts';

/** The records say which documents differ. Only those are read, and only those need a checker. */
export async function compareContracts(
  context: Performing,
  { old, subject }: EffectOf<'compare-contracts'>,
): Promise<Outcome<ContractComparison>> {
  const sideOf = async (key: string) => {
    const incarnation = await context.library.incarnation(key);
    if (incarnation === null) throw new Error(`the incarnation ${key} is not recorded`);
    return [await planOf(context, incarnation), incarnation.release] as const;
  };
  const changes = contractChanges(await sideOf(old), await sideOf(subject.incarnation));
  const verdicts = [];
  for (const change of changes) {
    const judged = await judge(context, change);
    if (!judged.ok) return judged;
    verdicts.push({ id: change.old.id, ...judged.value });
  }
  return ok({ pair: pairOf(changes), verdicts });
}

async function judge(
  { machine, target, signal, progress }: Performing,
  { old, next }: ContractChange,
): Promise<Outcome<ContractVerdict>> {
  const unknown = (because: string) => ok<ContractVerdict>({ verdict: 'unknown', because, words: [] });
  if (next === null) return unknown('the candidate does not have it');
  if (next.kind !== old.kind) return unknown(`its kind changes from ${old.kind} to ${next.kind}`);
  if (machine.contracts === undefined) return unknown('this machine runs no checkers');
  progress({ step: 'contracts', text: `comparing ${old.id}` });
  return machine.contracts.check({ target, old, next }, signal);
}
