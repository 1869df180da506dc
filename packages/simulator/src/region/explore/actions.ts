// Applies members' actions to an explored state. An action that breaks a guarantee throws `BrokenPromise`.
import {
  type ActionResult,
  type Claim,
  type Copy,
  forNewStamp,
  type InstallRequest,
  isSameRun,
  type Run,
  type ServiceAction,
} from '@idunn/region';
import { whyNot } from '../checkers/rights.ts';
import type { RegionPromise } from '../checkers/violation.ts';
import { nameOf } from '../world/ledger.ts';
import { type ExploredData, type ExploredMember, type ExploredState, runOf } from './state.ts';

/** Thrown by the action that breaks a guarantee. */
export class BrokenPromise extends Error {
  readonly of: RegionPromise;

  constructor(of: RegionPromise, detail: string) {
    super(detail);
    this.of = of;
  }
}

const newestCopy = (state: ExploredState, stamp: number): Copy | null => {
  const db = state.uploads[stamp]?.length;
  return db === undefined ? null : { stamp, positions: { db }, untilMs: 0 };
};

const dataOfCopy = (state: ExploredState, copy: Copy | null): ExploredData | undefined =>
  copy === null ? undefined : state.uploads[copy.stamp]?.[(Object.values(copy.positions)[0] ?? 0) - 1];

export const isUploaded = (state: ExploredState, { copier, data }: ExploredMember): boolean =>
  copier === null || data === null || JSON.stringify(state.uploads[copier]?.at(-1)) === JSON.stringify(data);

export function append(state: ExploredState, stamp: number, data: ExploredData): void {
  state.uploads = { ...state.uploads, [stamp]: [...(state.uploads[stamp] ?? []), data] };
}

export function upload(state: ExploredState, member: ExploredMember): void {
  if (member.copier === null || member.data === null || isUploaded(state, member)) return;
  if (member.copier !== state.claim.stamp || !isSameRun(state.claim.home, runOf(member))) {
    throw new BrokenPromise('one-path', `${member.name} writes beneath stamp ${member.copier}`);
  }
  append(state, member.copier, member.data);
  state.safe = member.data.rows;
}

export function start(state: ExploredState, member: ExploredMember): void {
  const { name, data } = member;
  if (member.isRunning) return;
  if (state.members.some(({ isRunning }) => isRunning))
    throw new BrokenPromise('one-writer', `${name} is a second writer`);
  if (!isSameRun(state.claim.home, runOf(member)))
    throw new BrokenPromise('one-home', `${name} starts and is not home`);
  if (data?.mark.stamp !== state.claim.stamp) throw new BrokenPromise('no-stale-data', `${name} starts on other data`);
  if (!data.rows.startsWith(state.safe))
    throw new BrokenPromise('copied', `${name} has ${data.rows}, not ${state.safe}`);

  // Each start writes one row, which is a letter of its own. So a prefix test shows whether any row was lost.
  member.data = { ...data, rows: data.rows + String.fromCodePoint(65 + state.starts) };
  state.starts += 1;
  member.isSynced = false;
  member.isRunning = true;
}

/** Applies a conditional write of the claim that succeeds. All other writes in flight now fail, so they are dropped. */
export function land(state: ExploredState, by: Run, claim: Claim): void {
  const before = state.claim;
  const home = before.home === null ? [] : [nameOf(before.home)];
  const isAlive = state.members.some((member) => member.isOn && isSameRun(runOf(member), before.home));
  const isProven = state.proven.includes(before.home?.run ?? '');
  const reason = whyNot(before, claim, by, {
    ended: new Set(isAlive ? [] : home),
    proven: new Set(isProven ? home : []),
  });
  if (reason !== null) throw new BrokenPromise('take', `${nameOf(by)} ${reason}`);
  if (state.members.some((member) => member.isRunning && !isSameRun(runOf(member), claim.home))) {
    throw new BrokenPromise('one-home', 'the claim leaves a run whose program writes');
  }
  const rows = state.members.find(({ name }) => name === by.member)?.data?.rows;
  if (claim.home === null && dataOfCopy(state, claim.source?.copy ?? null)?.rows !== rows) {
    throw new BrokenPromise('released', `${by.member} releases less than it has`);
  }
  state.claim = claim;
  state.late = [];
}

export function learn(state: ExploredState, member: ExploredMember): void {
  if (member.claim !== null && member.claim.stamp !== state.claim.stamp) member.memory = forNewStamp(member.memory);
  member.claim = state.claim;
}

/** Performs an action as the ports' contracts specify. Returns `null` if it is refused. */
export function perform(state: ExploredState, member: ExploredMember, action: ServiceAction): ActionResult | null {
  switch (action.kind) {
    case 'write-claim':
      if (member.claim?.write === state.claim.write) land(state, runOf(member), action.claim);
      learn(state, member);
      return {};
    case 'record':
      member.tenure = action.tenure;
      return {};
    case 'survey': {
      const newest = newestCopy(state, action.stamp);
      const reaches = action.own && member.data?.rows.startsWith(dataOfCopy(state, newest)?.rows ?? '') === true;
      return { survey: { newest, reaches } };
    }
    case 'write-mark':
      place(member, { rows: member.data?.rows ?? '', mark: action.mark });
      return {};
    case 'install':
      return install(state, member, action.request);
    case 'send':
      member.copier = action.stamp;
      return {};
    case 'arrive':
      start(state, member);
      member.local = 'admitted';
      return { arrived: { startMs: 0 } };
    case 'leave':
      member.isRunning = false;
      member.local &&= 'stopped';
      return {};
    case 'finish': {
      if (member.isRunning) throw new BrokenPromise('fault', `${member.name} flushes while its program runs`);
      place(member, { rows: member.data?.rows ?? '', mark: action.mark });
      upload(state, member);
      member.copier = null;
      const copy = newestCopy(state, action.mark.stamp);
      return copy === null ? null : { copy };
    }
    case 'halt':
      member.copier = null;
      return {};
    case 'set-aside':
      if (member.isRunning) throw new BrokenPromise('fault', `${member.name} sets aside what its program writes to`);
      place(member, null);
      return {};
    case 'store-package':
    case 'prepare':
    case 'flush':
    case 'cancel-for-drain':
    case 'flush-server':
    case 'serve-site':
    case 'drop-site':
    case 'follow':
      return {};
  }
}

export function place(member: ExploredMember, data: ExploredData | null): void {
  member.data = data;
  member.isSynced = true;
}

function install(state: ExploredState, member: ExploredMember, request: InstallRequest): ActionResult | null {
  const { stamp, copy, marker, released, release } = request;
  const local = member.data;
  if (local?.mark.stamp === stamp) return { installed: { mark: local.mark, bytes: 0, fetched: false } };
  const canUseLocal = marker !== null && local?.mark.marker === marker;
  const source = canUseLocal ? local : dataOfCopy(state, copy);
  if (source === undefined || (released && source.mark.marker !== marker)) return null;
  const mark = { stamp, marker: null, release };
  place(member, { rows: source.rows, mark });
  return { installed: { mark, bytes: 0, fetched: !canUseLocal } };
}
