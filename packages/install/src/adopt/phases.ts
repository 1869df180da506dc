// The state machine of `idunn adopt`, which moves a service from its systemd unit to Idunn, or back.
import type { AdoptedStore, RefusalAnswer } from '@idunn/client';
import type { Listen, UnitName } from './service.ts';

/**
 * What is to be done next. It is recorded before its step begins, and each step can be repeated (I6).
 *
 *   stop → copy → start → adopted → finish        the way in
 *                   │        │
 *                release ⇢ return → resume        the way back
 */
export type AdoptionPhase = Step | 'adopted';
export type Step = 'stop' | 'copy' | 'start' | 'finish' | 'release' | 'return' | 'resume';

/** The durable record of one adoption. It holds no secret. */
export interface Adoption {
  readonly schema: 'idunn.adoption-record/v1';
  readonly id: string;
  readonly phase: AdoptionPhase;
  readonly unit: UnitName;
  readonly controlGroup: string;
  readonly listen: Listen;
  readonly target: string;
  readonly commit: string;
  readonly route: string;
  /** `null` for a service without data. */
  readonly state: { readonly root: string; readonly stateSchema: string } | null;
  readonly stores: readonly AdoptedStore[];
  readonly databases: readonly string[];
  readonly expectedDowntimeMs: number;
  /** The fingerprint of the original databases when they were copied. */
  readonly stamp: string | null;
  /** Why the adoption is being reverted automatically. */
  readonly failure: RefusalAnswer | null;
  /** The command line that the daemon runs if this command dies. Omitted by a command that gives up. */
  readonly again?: readonly string[];
}

export type StepResult =
  | { readonly ok: true; readonly stamp?: string }
  /** `unwritten`: the program is known not to have written to Idunn's copy. */
  | { readonly ok: false; readonly refusal: RefusalAnswer; readonly unwritten?: boolean };

export type Next =
  | { readonly kind: 'record'; readonly adoption: Adoption }
  | { readonly kind: 'forget' }
  /** The step must succeed before anything else is safe. */
  | { readonly kind: 'stuck'; readonly refusal: RefusalAnswer };

const FOLLOWS = { stop: 'copy', copy: 'start', start: 'adopted', release: 'resume', return: 'resume' } as const;

/** Decides what follows a step. The unit starts again only if its files hold every write (I1). Pure. */
export function afterStep(adoption: Adoption, step: Step, result: StepResult): Next {
  if (result.ok) {
    if (step === 'finish' || step === 'resume') return { kind: 'forget' };
    return { kind: 'record', adoption: { ...adoption, phase: FOLLOWS[step], stamp: result.stamp ?? adoption.stamp } };
  }
  const { refusal } = result;
  const revertAt = (phase: AdoptionPhase): Next => ({
    kind: 'record',
    adoption: { ...adoption, phase, failure: adoption.failure ?? refusal },
  });
  // A busy target was started by hand. At `copy`, its data is not the unit's, so the adoption is stuck until the
  // operator chooses.
  const isTargetRunning = refusal.code === 'adopt-target-busy';
  if (step === 'stop' || (step === 'copy' && !isTargetRunning)) return revertAt('resume');
  if (step === 'start') return revertAt(result.unwritten === true ? 'release' : 'return');
  return step === 'release' && isTargetRunning ? revertAt('return') : { kind: 'stuck', refusal };
}

/**
 * The phase in which a command resumes an open adoption. `null` if the request is not possible in the current phase.
 * Pure.
 */
export function takeUp(phase: AdoptionPhase, direction: 'on' | 'back' | 'finish'): AdoptionPhase | null {
  if (direction === 'on') return phase;
  // A stuck revert can be abandoned once the target serves again.
  if (direction === 'finish') return phase === 'adopted' || phase === 'finish' || phase === 'return' ? 'finish' : null;
  if (phase === 'stop' || phase === 'copy') return 'resume';
  if (phase === 'start' || phase === 'adopted') return 'return';
  return phase === 'finish' ? null : phase;
}

export interface Driver {
  perform(step: Step, adoption: Adoption): Promise<StepResult>;
  record(adoption: Adoption): Promise<void>;
  forget(adoption: Adoption): Promise<void>;
}

/** Records the adoption and runs steps until it is `adopted`, ends or gets stuck. */
export async function drive(
  first: Adoption,
  driver: Driver,
): Promise<{ readonly adoption: Adoption; readonly stuck: RefusalAnswer | null }> {
  for (let adoption = first; ;) {
    await driver.record(adoption);
    const { phase } = adoption;
    if (phase === 'adopted') return { adoption, stuck: null };
    const next = afterStep(adoption, phase, await driver.perform(phase, adoption));
    if (next.kind === 'forget') await driver.forget(adoption);
    if (next.kind !== 'record') return { adoption, stuck: next.kind === 'stuck' ? next.refusal : null };
    adoption = next.adoption;
  }
}
