import type { Command, Withdrawal } from '@idunn/authority';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { OBSERVER_TARGET } from '../ground.ts';

export const endsObserver = (command: Command | Withdrawal): boolean =>
  command.kind === 'down' && command.target === OBSERVER_TARGET;

export const observerNeeded = (): Outcome<never> =>
  refused(refusal('observer-needed', 'The observer is part of Idunn, and no deployment can finish without it.'));
