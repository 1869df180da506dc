import { refusal } from '@idunn/kernel';
import {
  afterFailure,
  afterSuccess,
  type decideService,
  NO_MEMORY,
  type ServiceAction,
  standingOf,
} from '@idunn/region';
import { append, isUploaded, land, learn, perform, place, start, upload } from './deeds.ts';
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
    yield { name: 'a late write lands', take: (s) => land(s, late.by, late.claim) };
  }
  const { home } = state.claim;
  if (home?.member === member.name && (!member.isOn || home.run !== run) && !state.proven.includes(home.run)) {
    yield { name: 'its end is proven', take: (s) => (s.proven = [...s.proven, home.run]) };
  }
  if (member.name === 'a' && state.lateUploads.length > 0) yield { name: 'a late upload lands', take: landUpload };
  if (!member.isOn) return yield { name: 'boots', take: (_, m) => Object.assign(m, { isOn: true, boot: m.boot + 1 }) };

  const evidence = evidenceOf(state, member, freshId);
  if (member.claim?.write !== state.claim.write) yield { name: 'reads the claim', take: learn };
  if (!isUploaded(state, member)) yield { name: 'uploads', take: upload };
  if (member.local === 'admitted' && !member.isRunning && standingOf(evidence).kind === 'here') {
    yield { name: 'restarts what is admitted', take: start };
  }
  const decision = decide(evidence);
  // No explored service migrates, so there is nothing to unpin.
  if (decision.kind !== 'idle' && decision.kind !== 'unpin') yield* waysOf(state, member, decision);
  if (home?.run === run && state.claim.settled && state.moveOf !== state.claim.stamp) {
    yield { name: 'is asked to move it', spends: 'moves', take: (s) => (s.moveOf = s.claim.stamp) };
  }
  yield { name: 'its daemon dies', spends: 'deaths', take: (_, m) => forget(m) };
  yield* powerCuts(state, member);
}

function* waysOf(state: ExploredState, member: ExploredMember, action: ServiceAction): Iterable<MemberStep> {
  const name = action.kind === 'record' ? `record ${action.tenure.phase}` : action.kind;
  const fail = (m: ExploredMember): void => {
    const count = m.memory.failed[action.kind]?.count ?? 0;
    if (count < FAILURES_LIMIT && action.kind !== 'write-claim') m.memory = afterFailure(m.memory, action, REFUSED);
  };
  const act = (s: ExploredState, m: ExploredMember): void => {
    const result = perform(s, m, action);
    if (result === null) fail(m);
    else m.memory = { ...afterSuccess(m.memory, action, result), prepared: null };
  };
  yield { name, take: act };
  if (action.kind === 'write-claim' && member.claim?.write === state.claim.write) {
    const late = { by: runOf(member), claim: action.claim };
    yield { name: `${name}, unanswered`, spends: 'lostAnswers', take: (s) => (s.late = [...s.late, late]) };
  }
  if (action.kind === 'finish') {
    const take = (_: ExploredState, m: ExploredMember): void => {
      place(m, { rows: m.data?.rows ?? '', mark: action.mark });
      m.copier = null;
      fail(m);
    };
    yield { name: `${name} fails`, spends: 'failures', take };
  }
  if (action.kind === 'arrive' && !member.isRunning) {
    const take = (s: ExploredState, m: ExploredMember): void => {
      start(s, m);
      m.isRunning = false;
      fail(m);
    };
    yield { name: `${name} fails`, spends: 'failures', take };
  }
}

function* powerCuts(state: ExploredState, member: ExploredMember): Iterable<MemberStep> {
  const { copier, data } = member;
  const onItsWay = copier === null || data === null || isUploaded(state, member) ? [] : [{ stamp: copier, data }];
  for (const late of [[], ...onItsWay.map((one) => [one])]) {
    for (const isBehind of member.isSynced ? [false] : [false, true]) {
      const name = `loses power${isBehind ? ' and its last row' : ''}${late.length > 0 ? ' amid an upload' : ''}`;
      const take = (s: ExploredState, m: ExploredMember): void => {
        forget(m);
        place(m, isBehind && data !== null ? { ...data, rows: data.rows.slice(0, -1) } : data);
        Object.assign(m, { isOn: false, isRunning: false, copier: null });
        s.lateUploads = [...s.lateUploads, ...late];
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
