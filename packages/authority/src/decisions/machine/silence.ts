import { type Refusal, refusal } from '@idunn/kernel';
import { countedFromMs, type MachineEvidence, UNNOTICED_MS } from '../../model/machine-evidence.ts';
import type { Deployable } from '../../records/replica.ts';
import { onDuty } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { decideStoppedUnseen } from '../operator/down.ts';
import { whyWithdrawn } from '../operator/withdrawing.ts';
import { nextLookMs } from '../steps/deadline.ts';
import {
  conclude,
  type Decision,
  enter,
  persist,
  resultAbout,
  selfEndingWait,
  type Wait,
  wait,
} from '../steps/decision.ts';
import type { CommonEvidence, DeployEvidence } from '../steps/evidence.ts';
import { bestEffort, decideBy, type Steps } from '../steps/steps.ts';
import { whyNotMoved } from './moving.ts';

/** The target's machine, if it is unreachable. */
export const unheard = ({ machine }: Pick<CommonEvidence, 'machine'>): MachineEvidence | null =>
  machine === undefined || machine.standing === 'attached' ? null : machine;

type Silence = Refusal & { code: 'agent-silent' | 'machine-removed' };

function silenceOfCluster({ name, standing, because }: MachineEvidence): Silence {
  if (standing === 'removed') {
    const reason = `The fleet no longer has the cluster ${name}, and its pods may run on.`;
    const remedy = `Put [cluster.${name}] back in fleet.toml.`;
    return { ...refusal('machine-removed', reason, { remedy }), code: 'machine-removed' };
  }
  const reason = `Idunn cannot reach the cluster ${name}${inBrackets(because)}. Nothing was stopped or started there.`;
  const remedy = 'Run idunn doctor, which tries the API server and the kubeconfig.';
  return { ...refusal('agent-silent', reason, { remedy }), code: 'agent-silent' };
}

const inBrackets = (text: string | undefined): string => (text === undefined ? '' : ` (${text})`);

export function silenceOf(machine: MachineEvidence): Silence {
  const { name, standing, isCluster } = machine;
  if (isCluster && standing !== 'destroyed') return silenceOfCluster(machine);
  if (standing !== 'removed' && standing !== 'destroyed') {
    const reason = `${name} is silent. Nothing was stopped or started there.`;
    const remedy = `Look at ${name}’s network and agent.`;
    return { ...refusal('agent-silent', reason, { remedy }), code: 'agent-silent' };
  }
  const [reason, remedy] =
    standing === 'destroyed'
      ? [`${name} was removed as destroyed.`, 'Name another machine in the binding, and run idunn up.']
      : [
          `${name} was removed, and its programs may run on.`,
          `Run idunn machine add ${name}, or, if nothing runs there, idunn machine remove ${name} --destroyed.`,
        ];
  return { ...refusal('machine-removed', reason, { remedy }), code: 'machine-removed' };
}

export function awaitMachine(machine: MachineEvidence): Wait {
  const { code, remedy } = silenceOf(machine);
  const how = code === 'agent-silent' ? `is silent${inBrackets(machine.because)}` : 'was removed';
  return wait(`${machine.name}, which ${how}`, remedy);
}

/**
 * The transaction as decisions see it: deadlines are paused while the machine is silent. The pause is not recorded,
 * because a new daemon begins with a new session.
 */
export function withoutSilence(tx: TransactionRecord, { machine, now }: DeployEvidence): TransactionRecord {
  const { startedAt, pausedMs } = tx.clock;
  if (machine === undefined || startedAt.bootId !== now.bootId) return tx;
  const heardAt = { ...startedAt, monotonicMs: countedFromMs(machine, startedAt.monotonicMs) };
  return { ...tx, clock: { ...tx.clock, startedAt: heardAt, pausedMs: pausedMs + UNNOTICED_MS } };
}

/** Decides for a transaction whose machine is unreachable (I10). Returns `null` if the next step needs no machine. */
export function whileSilent(tx: TransactionRecord, e: DeployEvidence): Decision | null {
  const machine = unheard(e);
  const { state, request } = tx;
  if (machine === null || state.phase === 'queued') return null;
  if (machine.standing === 'destroyed') return decideBy(withoutMachine(tx, e, machine));
  const withdrawn = whyWithdrawn(tx);
  if (withdrawn !== null) {
    const { subject = null, launch = null } = { subject: undefined, launch: undefined, ...state };
    const remains = { subject, launch, gone: launch === null, withdraw: null };
    return enter({ phase: 'aborting', ...withdrawn, ...remains }, { note: withdrawn.why.code });
  }
  if (state.phase === 'aborting' && state.launch === null && state.withdraw === null) return null;
  if (state.phase !== 'planned') return awaitMachine(machine);
  const why = (request.kind === 'up' && whyNotMoved(e)) || whyNotAwaited(machine);
  return why ? conclude(state, 'rejected', resultAbout(null, why)) : awaitMachine(machine);
}

/**
 * Why a command is rejected instead of waiting for its machine, or `null` if it may wait. A machine that is only
 * invited, or was removed, will not answer until an operator acts.
 */
function whyNotAwaited(machine: MachineEvidence): Refusal | null {
  const { name, standing } = machine;
  if (standing !== 'invited') return standing === 'removed' ? silenceOf(machine) : null;
  const remedy = `Join and start the agent there, and try again. idunn machine add ${name} gives a new code.`;
  return refusal('machine-not-joined', `${name} was invited, and no agent has joined.`, { remedy });
}

/**
 * An operator has declared that nothing runs on the machine. So a stop has nothing left to stop, and every other
 * transaction ends.
 */
function* withoutMachine(tx: TransactionRecord, e: DeployEvidence, machine: MachineEvidence): Steps<Decision | null> {
  const { state, request } = tx;
  const stops = request.kind === 'down' || request.kind === 'remove';
  if (stops) return state.phase === 'stopping' ? yield* decideStoppedUnseen(tx, e, state) : null;
  // Once the engine has taken the target down, a deployment plans for the machine of its binding.
  if (
    state.phase === 'planned' &&
    e.boundTo !== undefined &&
    (e.target.restart !== null || onDuty(e.target) !== null)
  ) {
    return selfEndingWait(`${tx.target} to be taken down`, 'it ends by itself', { wakeAtMs: nextLookMs(e) });
  }
  for (const { incarnation } of publishedBy(state)) {
    yield* bestEffort(e, { kind: 'withdraw-expected', incarnation }, 'the observer to forget the version');
  }
  if (tx.result !== null) return persist(state, { leaves: 'end' });
  return conclude(state, state.phase === 'planned' ? 'rejected' : 'aborted', resultAbout(null, silenceOf(machine)));
}

function publishedBy(state: TransactionRecord['state']): readonly Deployable[] {
  if ('candidate' in state) return [state.candidate.subject];
  if ('passage' in state) return [state.passage.successor.subject];
  if ('leaving' in state) return state.leaving;
  return 'subject' in state && state.subject !== null ? [state.subject] : [];
}
