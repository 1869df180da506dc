// The steps that a plan asks for between two releases.
//
// A release names its plan by digest, and earlier versions of Idunn read the same plans and records. So the snapshot
// step is stored as they store it: as the every-release entry of `transition.migrations`, without a program. Only this
// file writes and reads that form.
import type { StateContract } from './types.ts';

/**
 * `program`: a migration's program runs between the fence and the start. `start`: the service migrates by itself when
 * it starts. `snapshot`: Idunn rehearses the whole release on a copy, and then takes a snapshot of the data. It knows
 * of no migration in that release.
 */
export type StepKind = 'program' | 'start' | 'snapshot';

interface PlanWithSteps<Step> {
  readonly state?: Pick<StateContract, 'project'> | null;
  readonly transition?: { readonly migrations: readonly Step[]; readonly everyRelease?: number };
}

/** The fields of a transition whose only step is the snapshot. A start may take `startMs` beyond its deadline. */
export const snapshotStep = (schema: string, startMs: number) => ({
  migrations: [{ from: [schema], to: schema, run: null, reversible: true, timeoutMs: startMs }],
  everyRelease: 0,
});

/** Whether every release of this plan takes the snapshot step. */
export const asksForSnapshot = ({ state, transition }: PlanWithSteps<unknown>): boolean =>
  state?.project !== undefined && transition?.everyRelease !== undefined;

/** A plan's steps with their kinds. Records and calls name a step by its index in this list. */
export function transitionSteps<Step extends { readonly run: unknown }>(
  plan: PlanWithSteps<Step>,
): readonly (Step & { readonly kind: StepKind })[] {
  const { migrations = [], everyRelease } = plan.transition ?? {};
  return migrations.map((step, index) => {
    if (step.run !== null) return { ...step, kind: 'program' };
    return { ...step, kind: index === everyRelease && asksForSnapshot(plan) ? 'snapshot' : 'start' };
  });
}

/** A transaction's `migration`, as records and answers have it. */
type RecordedStep<Findings> = { readonly database?: { readonly containers?: Findings } | undefined } | undefined;

/**
 * What only the rehearsal of a snapshot step finds; `undefined` for any other step. Beside such findings, `changes`
 * lists every write to the data, and most of those are no migration.
 */
export const snapshotFindings = <Findings>(recorded: RecordedStep<Findings>): Findings | undefined =>
  recorded?.database?.containers;

/** Whether a snapshot step's rehearsal had nothing to try, because no container changes. It then made no copy. */
export const neededNoCopy = (
  findings:
    | { readonly copyMs: number; readonly untried?: string | undefined; readonly containers?: object }
    | undefined,
): boolean => findings?.containers !== undefined && findings.untried === undefined && findings.copyMs === 0;

/** How messages speak of a step. */
export interface StepWords {
  /** The name that messages give to whatever has changed the data. */
  readonly change: string;
  readonly backup: string;
  readonly storeKeeps: string;
  /** The text by which a message says that nothing was undone. */
  readonly notUndone: string;
}

export const SNAPSHOT_WORDS: StepWords = {
  change: 'deployment',
  backup: 'snapshot',
  storeKeeps: 'the volumes keep',
  notUndone: 'The data keeps what the new version wrote.',
};
const MIGRATION_WORDS: StepWords = {
  change: 'migration',
  backup: 'backup',
  storeKeeps: 'the database keeps',
  notUndone: 'The data stays migrated.',
};

export const stepWords = (recorded: RecordedStep<unknown>): StepWords =>
  snapshotFindings(recorded) === undefined ? MIGRATION_WORDS : SNAPSHOT_WORDS;
