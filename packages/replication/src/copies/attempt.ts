import {
  absent,
  type Code,
  type Evidence,
  messageOf,
  type Outcome,
  ok,
  type Refusal,
  refusal,
  refused,
  seen,
  unknown,
} from '@idunn/kernel';
import type { StorePlace } from './store-copier.ts';

/** An exception that carries a refusal out of multi-step work. */
class Refused extends Error {
  readonly refusal: Refusal;

  constructor(carried: Refusal) {
    super(carried.reason);
    this.refusal = carried;
  }
}

/** Unwraps an outcome inside `attempt` or `look`. A refusal aborts the work. */
export function must<T>(outcome: Outcome<T>): T {
  if (!outcome.ok) throw new Refused(outcome.refusal);
  return outcome.value;
}

export const sentence = (what: string, because: string): string => `${what}: ${because.replace(/\.$/, '')}.`;

/** Converts any error from `work`, such as a disk, bucket or process failure, into a refusal. */
export async function attempt<T>(code: Code, what: string, work: () => Promise<T>): Promise<Outcome<T>> {
  try {
    return ok(await work());
  } catch (error) {
    return refused(error instanceof Refused ? error.refusal : refusal(code, sentence(what, messageOf(error))));
  }
}

/** Converts any error from `work` into `unknown` evidence. */
export const look = <T>(work: () => Promise<Evidence<T>>): Promise<Evidence<T>> =>
  work().catch((error: unknown) => unknown(messageOf(error)));

/** Like `Promise.all`, but waits for every promise before it throws, so that no work outlives the call. */
export async function all<T>(work: readonly Promise<T>[]): Promise<readonly T[]> {
  await Promise.allSettled(work);
  return Promise.all(work);
}

const WORDS = { 'files-not-stored': 'stored', 'files-not-fetched': 'fetched' } as const satisfies Partial<
  Record<Code, string>
>;

/** Converts the work of a copier of files into an outcome. */
export const outcomeOf = <T>(
  code: keyof typeof WORDS,
  { service, id }: StorePlace,
  done: Promise<T>,
): Promise<Outcome<T>> =>
  done.then(ok, (error) =>
    refused(refusal(code, `The files of the store ${id} of ${service} were not ${WORDS[code]}: ${messageOf(error)}.`)),
  );

/** Converts a read into evidence. `null` means absent. */
export const evidenceOf = <T>(read: () => Promise<T | null>): Promise<Evidence<T>> =>
  read().then(
    (value) => (value === null ? absent : seen(value)),
    (error) => unknown(messageOf(error)),
  );
