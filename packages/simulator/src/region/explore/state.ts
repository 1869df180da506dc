import { type Digest, digestJson } from '@idunn/kernel';
import { type Claim, type Mark, NO_MEMORY, type Run, type ServiceMemory, type Tenure } from '@idunn/region';

/** How often each thing may still happen. Everything else may happen any number of times. */
export interface RegionBudget {
  readonly moves: number;
  readonly deaths: number;
  readonly powerCuts: number;
  readonly lostAnswers: number;
  /** Failed flushes and failed arrivals. */
  readonly failures: number;
}

/** A service's data. Each start of the program appends one letter to `rows`. */
export interface ExploredData {
  readonly rows: string;
  readonly mark: Mark;
}

export interface ExploredMember {
  readonly name: string;
  boot: number;
  isOn: boolean;
  tenure: Tenure | null;
  data: ExploredData | null;
  /** Whether the last row survives a power cut. */
  isSynced: boolean;
  local: 'admitted' | 'stopped' | null;
  isRunning: boolean;
  /** The stamp under which the member uploads its data, or `null` if no copier runs. */
  copier: number | null;
  /** The claim as the member's daemon last read it. `null` until a new daemon has read it. */
  claim: Claim | null;
  memory: ServiceMemory;
}

export interface ExploredState {
  readonly members: readonly ExploredMember[];
  claim: Claim;
  /** Writes of the claim that are in flight. */
  late: readonly { readonly by: Run; readonly claim: Claim }[];
  /** The uploaded copies of each stamp. A copy's position is its place in the list, counted from 1. */
  uploads: Readonly<Record<number, readonly ExploredData[]>>;
  lateUploads: readonly { readonly stamp: number; readonly data: ExploredData }[];
  proven: readonly string[];
  /** The stamp that a move was asked for. */
  moveOf: number;
  starts: number;
  /** The rows that must never be lost: they were released, or reached the bucket before their home's boot ended. */
  safe: string;
  budget: RegionBudget;
}

export const RELEASE: Digest = digestJson('release');
export const NEEDS: Claim['needs'] = { memoryBytes: 0, interpreters: [], users: [], warmCopies: 0, group: null };
/** The explorer does not model packages. There is one release, and every machine already has it. */
export const PREPARED: Pick<ServiceMemory, 'stored' | 'prepared'> = {
  stored: { release: RELEASE, needs: NEEDS, sealed: { plan: RELEASE, release: RELEASE } },
  prepared: RELEASE,
};

export const runOf = ({ name, boot }: ExploredMember): Run => ({ member: name, run: `${name}${boot}` });

/** The service runs on `a`. Its first row is in the bucket, and its second is not. */
export function beginning(budget: RegionBudget): ExploredState {
  const claim: Claim = {
    schema: 'idunn.claim/v1',
    write: '#0',
    service: 'shop',
    stamp: 1,
    home: { member: 'a', run: 'a1' },
    next: null,
    settled: true,
    release: RELEASE,
    needs: NEEDS,
    source: null,
    wanted: 'running',
    avoid: [],
    attempts: 0,
    losses: [],
  };
  const mark = { stamp: 1, marker: null, release: RELEASE };
  const idle = { boot: 1, isOn: true, isSynced: true, claim, memory: NO_MEMORY };
  const tenure: Tenure = { schema: 'idunn.tenure/v1', run: 'a1', phase: 'serving', claim, ran: true };
  const serving = { tenure, data: { rows: 'AB', mark }, isSynced: false, isRunning: true, copier: 1 };
  const members: ExploredMember[] = [
    { name: 'a', ...idle, ...serving, local: 'admitted', memory: { ...NO_MEMORY, sent: RELEASE } },
    { name: 'b', ...idle, tenure: null, data: null, isRunning: false, copier: null, local: null },
  ];
  const uploads = { 1: [{ rows: 'A', mark }] };
  return { members, claim, late: [], uploads, lateUploads: [], proven: [], moveOf: 0, starts: 2, safe: 'A', budget };
}

/** A shallow copy is enough: a step replaces fields of the state and of its members, and never mutates their values. */
export const copied = (state: ExploredState): ExploredState => ({
  ...state,
  members: state.members.map((member) => ({ ...member })),
});
