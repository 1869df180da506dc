import { refusal } from '@idunn/kernel';
import {
  afterFailure,
  afterSuccess,
  type decideService,
  NO_MEMORY,
  type ServiceAction,
  standingOf,
} from '@idunn/region';
import { append, isUploaded, land, learn, perform, place, start, upload } from './actions.ts';
import { evidenceOf } from './evidence.ts';
import { type ExploredMember, type ExploredState, type RegionBudget, runOf } from './state.ts';

/** No decision distinguishes more failures than this. */
const FAILURES_LIMIT = 3;
const REFUSED = refusal('bucket-unreachable', 'Refused.');

export interface MemberStep {
  readonly name: string;
  /** The budget that the step spends. A step that spends none is not a fault. */
  readonly spends?: keyof RegionBudget;
  /** Changes a copy of the state. `member` is the copy of the member that takes the step. */
  readonly take: (state: ExploredState, member: ExploredMember) => void;
}

/** Everything that may happen next on one machine, or to it. */
export function* stepsOf(
  state: ExploredState,
  member: ExploredMember,
  decide: typeof decideService,
  freshId: string,
): Iterable<MemberStep> {
  const { run } = runOf(member);
  for (const late of state.late.filter(({ by }) => by.member === member.name)) {
    yield { name: 'a late write lands', take: (nextState) => land(nextState, late.by, late.claim) };
  }
  const { home } = state.claim;
  if (home?.member === member.name && (!member.isOn || home.run !== run) && !state.proven.includes(home.run)) {
    yield { name: 'its end is proven', take: (nextState) => (nextState.proven = [...nextState.proven, home.run]) };
  }
  if (member.name === 'a' && state.lateUploads.length > 0) yield { name: 'a late upload lands', take: landUpload };
  if (!member.isOn)
    return yield {
      name: 'boots',
      take: (_, nextMember) => Object.assign(nextMember, { isOn: true, boot: nextMember.boot + 1 }),
    };

  const evidence = evidenceOf(state, member, freshId);
  if (member.claim?.write !== state.claim.write) yield { name: 'reads the claim', take: learn };
  if (!isUploaded(state, member)) yield { name: 'uploads', take: upload };
  if (member.local === 'admitted' && !member.isRunning && standingOf(evidence).kind === 'here') {
    yield { name: 'restarts what is admitted', take: start };
  }
  const decision = decide(evidence);
  // No explored service migrates, so there is nothing to unpin.
  if (decision.kind !== 'idle' && decision.kind !== 'unpin') yield* actionOutcomes(state, member, decision);
  if (home?.run === run && state.claim.settled && state.moveOf !== state.claim.stamp) {
    yield {
      name: 'is asked to move it',
      spends: 'moves',
      take: (nextState) => (nextState.moveOf = nextState.claim.stamp),
    };
  }
  yield { name: 'its daemon dies', spends: 'deaths', take: (_, nextMember) => forget(nextMember) };
  yield* powerCuts(state, member);
}

function* actionOutcomes(state: ExploredState, member: ExploredMember, action: ServiceAction): Iterable<MemberStep> {
  const name = action.kind === 'record' ? `record ${action.tenure.phase}` : action.kind;
  const fail = (nextMember: ExploredMember): void => {
    const count = nextMember.memory.failed[action.kind]?.count ?? 0;
    if (count < FAILURES_LIMIT && action.kind !== 'write-claim')
      nextMember.memory = afterFailure(nextMember.memory, action, REFUSED);
  };
  const act = (nextState: ExploredState, nextMember: ExploredMember): void => {
    const result = perform(nextState, nextMember, action);
    if (result === null) fail(nextMember);
    else nextMember.memory = { ...afterSuccess(nextMember.memory, action, result), prepared: null };
  };
  yield { name, take: act };
  if (action.kind === 'write-claim' && member.claim?.write === state.claim.write) {
    const late = { by: runOf(member), claim: action.claim };
    yield {
      name: `${name}, unanswered`,
      spends: 'lostAnswers',
      take: (nextState) => (nextState.late = [...nextState.late, late]),
    };
  }
  if (action.kind === 'finish') {
    const take = (_: ExploredState, nextMember: ExploredMember): void => {
      place(nextMember, { rows: nextMember.data?.rows ?? '', mark: action.mark });
      nextMember.copier = null;
      fail(nextMember);
    };
    yield { name: `${name} fails`, spends: 'failures', take };
  }
  if (action.kind === 'arrive' && !member.isRunning) {
    const take = (nextState: ExploredState, nextMember: ExploredMember): void => {
      start(nextState, nextMember);
      nextMember.isRunning = false;
      fail(nextMember);
    };
    yield { name: `${name} fails`, spends: 'failures', take };
  }
}

/** Yields each way to lose power: an upload in flight may land later, and an unsynced last row may be lost. */
function* powerCuts(state: ExploredState, member: ExploredMember): Iterable<MemberStep> {
  const { copier, data } = member;
  const uploadsInFlight =
    copier === null || data === null || isUploaded(state, member) ? [] : [{ stamp: copier, data }];
  for (const late of [[], ...uploadsInFlight.map((inFlight) => [inFlight])]) {
    for (const isBehind of member.isSynced ? [false] : [false, true]) {
      const name = `loses power${isBehind ? ' and its last row' : ''}${late.length > 0 ? ' amid an upload' : ''}`;
      const take = (nextState: ExploredState, nextMember: ExploredMember): void => {
        forget(nextMember);
        place(nextMember, isBehind && data !== null ? { ...data, rows: data.rows.slice(0, -1) } : data);
        Object.assign(nextMember, { isOn: false, isRunning: false, copier: null });
        nextState.lateUploads = [...nextState.lateUploads, ...late];
      };
      yield { name, spends: 'powerCuts', take };
    }
  }
}

function landUpload(state: ExploredState): void {
  const [first, ...rest] = state.lateUploads;
  if (first !== undefined) append(state, first.stamp, first.data);
  state.lateUploads = rest;
}

function forget(member: ExploredMember): void {
  member.claim = null;
  member.memory = NO_MEMORY;
}
