import type { HostInterpreter, Plan, SealedRelease } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import type { ObservedRuntime } from '@idunn/readiness';
import { identityMismatch, type WorkloadHandle } from '../../ports/handle.ts';
import type { Deployable, ObservedLaunch } from '../../records/replica.ts';
import { type DeployEvidence, incarnationOf, planOf } from '../steps/evidence.ts';
import { isGated } from './strategy.ts';

/** What a launch is checked against. `back` means that it restarts the admitted release. */
export interface Taking {
  readonly plan: Plan;
  readonly release: SealedRelease;
  readonly back: boolean;
}

/**
 * Refuses a process that differs from the sealed release or from its launch (I2). A restart of the admitted release may
 * use a changed host interpreter, and continuity opens an incident for it (I9).
 */
export function otherBinary(taking: Taking, handle: WorkloadHandle, seen: ObservedRuntime): Refusal | null {
  const { plan, release, back } = taking;
  const mismatch = otherProcess(handle, seen);
  if (mismatch !== null) return mismatch;
  if (seen.executable !== release.executableDigest && !(back && hostInterpreter(plan) !== null)) {
    return refusal('executable-mismatch', `Seen to run: ${seen.executable}; sealed: ${release.executableDigest}.`);
  }
  if ((seen.entry?.digest ?? null) !== (release.entry?.digest ?? null)) {
    return refusal(
      'executable-mismatch',
      `The packaged entry on the disk is ${seen.entry?.digest ?? 'none'}; sealed: ${release.entry?.digest ?? 'none'}.`,
    );
  }
  if (handle.argv !== undefined && handle.argv !== seen.argv) {
    return refusal('executable-mismatch', `It runs with other arguments than it was launched with: ${seen.argv}.`);
  }
  return null;
}

/** Refuses an observed process that is not the one Idunn started, even if its program and presence match (I2, I4). */
function otherProcess(handle: WorkloadHandle, seen: ObservedRuntime): Refusal | null {
  if (seen.changed !== undefined) {
    return refusal('runtime-identity-mismatch', `${seen.changed}.`, { remedy: 'Deploy again, and leave it to Idunn.' });
  }
  const reason = identityMismatch(handle, seen);
  return reason === null ? null : refusal('runtime-identity-mismatch', reason);
}

function hostInterpreter({ launch }: Plan): HostInterpreter | null {
  const program = launch.becomes ?? launch.program;
  return program.kind === 'interpreter' && program.origin === 'host' ? program : null;
}

/** Returns the sealed host interpreter if a different one is running. Returns `null` if it is unchanged. */
export function interpreterChanged(plan: Plan, { observed }: Pick<ObservedLaunch, 'observed'>): HostInterpreter | null {
  const sealed = hostInterpreter(plan);
  return sealed === null || observed.gate === 'waiting' || observed.executable === sealed.digest ? null : sealed;
}

/**
 * Before its grant, a launch must run the sealed program, or only its launcher if it is gated. A gated program that
 * runs early may be writing beside the incumbent (I1).
 */
export function otherThanLaunched(
  e: DeployEvidence,
  subject: Deployable,
  { handle, observed }: Pick<ObservedLaunch, 'handle' | 'observed'>,
  seen: ObservedRuntime,
  back: boolean,
): Refusal | null {
  const plan = planOf(e, subject.plan);
  const awaitsGrant = isGated(plan) && observed.gate === 'waiting';
  const { release } = incarnationOf(e, subject.incarnation);
  if (!awaitsGrant) return otherBinary({ plan, release, back }, handle, seen);
  if (seen.gate === 'waiting') return otherProcess(handle, seen);
  return refusal('ran-before-grant', `${handle.activation} passed its gate without a grant.`);
}
