import { type Outcome, ok } from '@idunn/kernel';
import type { Clearance } from '@idunn/ladder';
import type { LadderContext } from './context.ts';

/** Asks the guard whether data may move from one slot to another, and names the slots that the move skips. */
export async function clearCopy(
  { guard, say }: LadderContext,
  from: string,
  to: string,
  allowSkip: boolean,
): Promise<Outcome<Clearance>> {
  const cleared = await guard.clearDataFlow({ slot: from }, { slot: to }, { allowSkip });
  if (!cleared.ok) return cleared;
  if (cleared.value.skipped.length > 0) say(`left out: ${cleared.value.skipped.join(', ')}`);
  return ok(cleared.value.clearance);
}
