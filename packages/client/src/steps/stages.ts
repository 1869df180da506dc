import { hasMark, MARKS, type MarkName, startsWithMark, type WaitCode, waitFacts } from '@idunn/kernel/messages';
import type { EventAnswer, OutcomeEvent, WaitNoteAnswer } from '@idunn/schemas';
import { snapshotFindings } from '@idunn/schemas/traits';
import { replayIn } from './step-text.ts';

/** The user-facing stages, in the order in which a deployment can pass through them. */
const STAGES = [
  'plan',
  'build',
  'rehearsal',
  'real requests',
  'slow requests',
  'migrate',
  'snapshot',
  'start',
  'roll out',
  'switch',
  'other replicas',
  'roll back',
] as const;

export const STAGE_WIDTH = Math.max(...STAGES.map((name) => name.length));

export type StageName = (typeof STAGES)[number];

export interface EnteredStage {
  readonly name: StageName;
  readonly atMs: number;
  /** The running build step, and the last line that it printed. */
  readonly step?: { readonly step: string; readonly text: string };
}

/** The stages of one transaction so far. */
export interface StageHistory {
  readonly stages: readonly EnteredStage[];
  readonly migrates: boolean;
  /**
   * Whether a Compose project was rehearsed. Set only for a project, which has `snapshot` in place of `migrate`. With
   * `no data` it has neither.
   */
  readonly trial?: 'tried' | 'not tried' | 'no data';
  /** When the transaction gave up, and in which stage. */
  readonly failed?: { readonly stage: StageName; readonly atMs: number };
}

export const NO_STAGE_HISTORY: StageHistory = { stages: [], migrates: false };

/**
 * The stage that each phase belongs to. A program with state starts only once it is granted the write lease, so the
 * `start` stage includes that phase.
 */
const STAGE_OF_PHASE: Readonly<Record<string, StageName>> = {
  planned: 'plan',
  materialized: 'build',
  sealed: 'build',
  sealing: 'build',
  'expected-published': 'start',
  'activation-issued': 'start',
  'candidate-started': 'start',
  'activation-observed': 'start',
  warming: 'start',
  'incumbent-fenced': 'start',
  'write-lease-granted': 'start',
  'ready-observed': 'switch',
  'route-published': 'switch',
  'route-observed': 'switch',
  'fence-cleared': 'switch',
  flipping: 'switch',
  scaling: 'other replicas',
  returning: 'roll back',
};

/** These stages have no phase of their own. Only their waits reveal them. */
const isRehearsal = (code?: WaitCode): boolean => code === 'rehearsal' || code === 'migration-rehearsal';
const isLaunch = (code?: WaitCode): boolean => code === 'first-report' || code === 'pods';
const isRollout = (code?: WaitCode): boolean => code === 'rollout-window' || code === 'rollout-operator';

const SKIP_MARKS: readonly MarkName[] = ['notApplicable', 'retained'];

/** The stage of a transaction when only its current state is known, as in a status. */
export function stageAt(
  phase: string,
  wait: WaitNoteAnswer | null,
  migrates: boolean,
  takesSnapshot: boolean = false,
): StageName | undefined {
  const { code } = waitFacts(wait);
  if (phase === 'sealed' && isRehearsal(code)) return 'rehearsal';
  if (code === 'replay') return 'real requests';
  if (code === 'drain') return 'slow requests';
  const isBeforeStart = STAGE_OF_PHASE[phase] === 'start' && phase !== 'write-lease-granted';
  if (!isBeforeStart || isLaunch(code)) return STAGE_OF_PHASE[phase];
  return takesSnapshot ? 'snapshot' : migrates ? 'migrate' : 'start';
}

/** Reads from the findings whether a snapshot step was rehearsed. Returns `undefined` for any other step. */
export function trialIn(
  migration: Pick<NonNullable<OutcomeEvent['migration']>, 'database'> | undefined,
): StageHistory['trial'] {
  if (migration?.database === undefined || snapshotFindings(migration) === undefined) return undefined;
  if (startsWithMark(migration.database.untried, 'noData')) return 'no data';
  return migration.database.untried === undefined ? 'tried' : 'not tried';
}

/** Like `trialIn`, but reads a progress event, which arrives before the findings. */
export function trialOfEvent(event: EventAnswer | null): StageHistory['trial'] {
  if (event?.event !== 'progress' || event.step !== 'trial') return undefined;
  if (event.text === MARKS.noData) return 'no data';
  return event.text === MARKS.notTried ? 'not tried' : 'tried';
}

interface KnownProgress {
  readonly phases: readonly { readonly phase: string; readonly atMs: number; readonly note: string | null }[];
  readonly wait: WaitNoteAnswer | null;
  readonly outcome: OutcomeEvent | null;
}

/** Updates the history with what is known now. A stage is entered once, and never after a later one. */
export function advance(
  before: StageHistory,
  { phases, wait, outcome }: KnownProgress,
  event: EventAnswer | null,
): StageHistory {
  const waitCode = waitFacts(wait).code;
  const skipsCommand = phases.some(({ note }) => hasMark(note, 'commandSkipped'));
  // The findings come only with the outcome. Until then, progress events show whether a snapshot step is rehearsed.
  const reportedTrial = trialOfEvent(event);
  const trial = before.trial === 'no data' ? before.trial : (reportedTrial ?? before.trial);
  const hasData = trial !== 'no data';
  const takesSnapshot = trial !== undefined && hasData;
  const migrates = hasData && !skipsCommand && (before.migrates || waitCode === 'migration-rehearsal');

  const stages = [...before.stages];
  let { failed } = before;
  const enter = (name: StageName | undefined, atMs: number): void => {
    const last = stages.at(-1);
    if (name === undefined || (failed !== undefined && name !== 'roll back')) return;
    if (last === undefined || STAGES.indexOf(name) > STAGES.indexOf(last.name)) stages.push({ name, atMs });
  };
  const fail = (atMs: number, code: string | null): void => {
    // A follower that attached late has missed the rehearsal's wait, so infer that stage from the failure's code.
    if (code?.includes('rehearsal') === true) enter('rehearsal', atMs);
    failed ??= { stage: stages.at(-1)?.name ?? 'plan', atMs };
  };

  for (const { phase, atMs, note } of phases) {
    if (phase === 'aborting' || phase === 'returning') fail(atMs, note);
    // Requests that were replayed during the rehearsal may cause no wait, so infer their stage from the note.
    if (replayIn([note]) !== null) enter('real requests', atMs);
    const isSkipped = STAGE_OF_PHASE[phase] === 'build' && SKIP_MARKS.some((mark) => startsWithMark(note, mark));
    if (!isSkipped) enter(stageAt(phase, null, migrates, takesSnapshot), atMs);
  }

  const phase = phases.at(-1)?.phase ?? '';
  if (wait !== null && (isRehearsal(waitCode) || isLaunch(waitCode) || waitCode === 'replay' || waitCode === 'drain')) {
    enter(stageAt(phase, wait, migrates, takesSnapshot), Date.parse(wait.since));
  }
  if (wait !== null && phase === 'warming' && isRollout(waitCode)) enter('roll out', Date.parse(wait.since));
  if (event !== null && reportedTrial !== undefined) enter('rehearsal', Date.parse(event.at));
  if (outcome?.refusal) fail(Date.parse(outcome.at), outcome.refusal.code);

  const last = stages.at(-1);
  // Ignore progress events during the switch, where they only name a static site's directories.
  if (event?.event === 'progress' && last !== undefined && last.name !== 'switch') {
    stages[stages.length - 1] = { ...last, step: { step: event.step, text: event.text } };
  }
  return { stages, migrates, ...(trial && { trial }), ...(failed && { failed }) };
}

export interface PassedStage {
  readonly name: StageName;
  readonly tookMs: number;
  readonly hasFailed: boolean;
  readonly isUntried?: true;
}

/** The finished stages. */
export function passedStages({ stages, trial, failed }: StageHistory, outcome: OutcomeEvent | null): PassedStage[] {
  return stages.flatMap(({ name, atMs }, index) => {
    const isCause = failed?.stage === name;
    const endMs = isCause ? failed.atMs : (stages[index + 1]?.atMs ?? (outcome && Date.parse(outcome.at)));
    const hasFailed = isCause || (name === 'roll back' && outcome?.outcome !== 'rolled-back');
    const wasSkipped = name === 'rehearsal' && (trial === 'not tried' || trial === 'no data');
    const untried = wasSkipped && !hasFailed && ({ isUntried: true } as const);
    return endMs === null ? [] : [{ name, tookMs: Math.max(0, endMs - atMs), hasFailed, ...untried }];
  });
}

/** These stages usually finish immediately. They keep a line only if they fail or are slow. */
const ROUTINE: ReadonlySet<StageName> = new Set(['plan', 'slow requests']);
const NOTABLE_MS = 3_000;

/** Whether a finished stage stays on the screen. An untried stage does not, because its line would show a tick. */
export function isNotable(
  { name, hasFailed, tookMs, isUntried }: PassedStage,
  phases: KnownProgress['phases'],
): boolean {
  if (isUntried) return false;
  if (name === 'real requests') return !phases.some(({ note }) => startsWithMark(note, 'notReplayed'));
  return !ROUTINE.has(name) || hasFailed || tookMs >= NOTABLE_MS;
}
