import type { RehearsalContract, StateContract } from '@idunn/config';
import { messageOf, type Outcome, refusal, refused } from '@idunn/kernel';
import { onGrowingCopies } from '../../server/stages.ts';
import { orRefusal } from '../connection.ts';
import { type DatabaseCopy, withCopy } from './copy.ts';
import { type DatabaseDeps, sourceOf } from './source.ts';

/** One try on a copy. It may answer `null` to ask for more rows, but only if `hasLarger`. */
export type Attempt<T> = (copy: DatabaseCopy, hasLarger: boolean) => Promise<Outcome<T | null>>;

export async function inStages<T>(
  deps: DatabaseDeps,
  { state, rehearsal }: { readonly state: StateContract; readonly rehearsal: RehearsalContract },
  signal: AbortSignal,
  attempt: Attempt<T>,
): Promise<Outcome<T>> {
  try {
    const found = await orRefusal(() => sourceOf(deps, state));
    if (!found.ok) return found;
    const source = found.value;
    const room = { limitBytes: rehearsal.copyLimitBytes, freeBytes: await deps.temporary.freeBytes() };
    return await onGrowingCopies(source, room, signal, (selection, hasLarger) =>
      withCopy(deps, { source, selection }, signal, (copy) => attempt(copy, hasLarger)),
    );
  } catch (error) {
    const because = signal.aborted ? 'it was withdrawn' : messageOf(error);
    return refused(refusal('postgres-copy-failed', `The rehearsal on a copy of the database stopped: ${because}.`));
  }
}
