import type { AnyRefusal, Subcode, WaitFacts } from './codes.ts';
import {
  releasedMissingVariable,
  releasedSubcode,
  releasedUnknownName,
  releasedWaitFacts,
} from './released-wording.ts';

interface ShownWait {
  readonly what: string;
  readonly remedy: string;
  readonly code?: string;
  readonly endsAlone?: boolean;
  readonly hasFault?: boolean;
}

/** The facts of a wait from the API. Only a daemon up to 0.2.0 sends no `endsAlone`. */
export function waitFacts(wait: ShownWait | null): WaitFacts {
  if (wait === null) return {};
  return wait.endsAlone === undefined ? releasedWaitFacts(wait.what, wait.remedy) : (wait as WaitFacts);
}

export const subcodeOf = (why: AnyRefusal): Subcode | undefined =>
  (Object(why.detail) as { subcode?: Subcode }).subcode ?? releasedSubcode(why);

/** The required variables to which a refused plan's binding gives no value. */
export function missingVariablesOf({ detail }: AnyRefusal): string[] {
  const { faults = [] } = Object(detail) as { faults?: { message: string; missingVariable?: string }[] };
  return faults.flatMap((fault) => fault.missingVariable ?? releasedMissingVariable(fault.message) ?? []);
}

/** The name that a `target-unknown` refusal did not find. */
export const unknownNameOf = ({ reason, detail }: AnyRefusal): string | undefined =>
  (Object(detail) as { unknownName?: string }).unknownName ?? releasedUnknownName(reason);
