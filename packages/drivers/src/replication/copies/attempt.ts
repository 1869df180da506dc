import { type Code, type Evidence, type Outcome, ok, type Refusal, refusal, refused, unknown } from '@idunn/kernel';
import { messageOf } from '../../system/errors.ts';

/** Carries a refusal out of work of many steps. */
class Refused extends Error {
  readonly refusal: Refusal;

  constructor(carried: Refusal) {
    super(carried.reason);
    this.refusal = carried;
  }
}

/** The value, for work inside `attempt` or `look`, which a refusal ends. */
export function must<T>(outcome: Outcome<T>): T {
  if (!outcome.ok) throw new Refused(outcome.refusal);
  return outcome.value;
}

export const sentence = (what: string, because: string): string => `${what}: ${because.replace(/\.$/, '')}.`;

/** Whatever the disk, the bucket or another process does to `work` becomes a refusal. */
export async function attempt<T>(code: Code, what: string, work: () => Promise<T>): Promise<Outcome<T>> {
  try {
    return ok(await work());
  } catch (error) {
    return refused(error instanceof Refused ? error.refusal : refusal(code, sentence(what, messageOf(error))));
  }
}

export const look = <T>(work: () => Promise<Evidence<T>>): Promise<Evidence<T>> =>
  work().catch((error: unknown) => unknown(messageOf(error)));

/** Waits for all before it throws, so that nothing is still at work when a call has answered. */
export async function all<T>(work: readonly Promise<T>[]): Promise<readonly T[]> {
  await Promise.allSettled(work);
  return Promise.all(work);
}
