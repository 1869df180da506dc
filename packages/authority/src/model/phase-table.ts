import type { PhaseDeadlines } from '@idunn/config';
import { PHASES, type Phase } from './phase.ts';

/** What the engine reads from the world before it calls a phase's decision. */
export type EvidenceSource =
  'freeze' | 'observer' | 'admitted' | 'claim' | 'successor' | 'predecessor' | 'others' | 'rows' | 'route';

export interface PhaseRow {
  readonly phase: Phase;
  readonly order: number;
  /**
   * The plan's deadlines for this phase. From the handover intent on, several add up. Empty if the phase waits for
   * nothing external.
   */
  readonly deadline: readonly (keyof PhaseDeadlines)[];
  readonly reads: readonly EvidenceSource[];
  /** Additional reads for a program that cannot overlap, whose intent is recorded on leaving `activation-issued`. */
  readonly readsToStop: readonly EvidenceSource[];
  /** `in-doubt`: the engine rereads processes, rows and route only when they may have changed. */
  readonly read: 'always' | 'in-doubt';
  /**
   * `on-entry`: the phase is recorded when it is entered. `by-intent`: the handover intent covers it, and it is
   * recorded afterwards.
   */
  readonly durable: 'on-entry' | 'by-intent';
  readonly cancellable: boolean;
  /** A freeze is read before this phase is left (I8). */
  readonly freezeRead: boolean;
  /** The contract that the target must have. Without it the phase is recorded as not applicable. */
  readonly applies: 'always' | 'with-state' | 'with-route';
}

type Draft = Partial<Omit<PhaseRow, 'phase' | 'order'>>;

const beforeFence: Omit<PhaseRow, 'phase' | 'order'> = {
  deadline: [],
  reads: [],
  readsToStop: [],
  read: 'always',
  durable: 'on-entry',
  cancellable: true,
  freezeRead: false,
  applies: 'always',
};
const handover: Draft = {
  reads: ['rows', 'route', 'successor', 'predecessor'],
  readsToStop: ['others'],
  read: 'in-doubt',
  durable: 'by-intent',
  cancellable: false,
};
const after: Draft = { cancellable: false };

const drafts: Readonly<Record<Phase, Draft>> = {
  planned: { reads: ['admitted', 'claim'] },
  materialized: { deadline: ['materializeMs'] },
  sealed: { deadline: ['sealMs'], reads: ['freeze', 'observer'], freezeRead: true },
  'expected-published': { deadline: ['startMs'] },
  'activation-issued': {
    deadline: ['startMs'],
    readsToStop: ['freeze', 'claim', 'rows', 'route', 'predecessor', 'others'],
  },
  'candidate-started': { deadline: ['startMs'], reads: ['successor'] },
  'activation-observed': { deadline: ['warmingMs'], reads: ['successor'] },
  warming: {
    deadline: ['warmingMs'],
    reads: ['freeze', 'claim', 'rows', 'route', 'successor', 'predecessor'],
    freezeRead: true,
  },
  'incumbent-fenced': { ...handover, deadline: ['handoverMs'], applies: 'with-state' },
  'write-lease-granted': { ...handover, deadline: ['handoverMs', 'readyMs'], applies: 'with-state' },
  'ready-observed': { ...handover, deadline: ['handoverMs', 'readyMs'] },
  'route-published': { ...handover, deadline: ['handoverMs', 'readyMs', 'routeMs'], applies: 'with-route' },
  'route-observed': { ...handover, deadline: ['handoverMs', 'readyMs', 'routeMs'], applies: 'with-route' },
  'fence-cleared': after,
  draining: after,
  complete: after,
};

/** The phases of a deployment as data. They never vary. */
export const PHASE_TABLE: readonly PhaseRow[] = PHASES.map((phase, order) => ({
  ...beforeFence,
  ...drafts[phase],
  phase,
  order,
}));

const byPhase = new Map(PHASE_TABLE.map((row) => [row.phase, row]));

export function phaseRow(phase: Phase): PhaseRow {
  const row = byPhase.get(phase);
  if (row === undefined) throw new Error(`no such phase: ${phase}`);
  return row;
}

export const isPhase = (name: string): name is Phase => (PHASES as readonly string[]).includes(name);
