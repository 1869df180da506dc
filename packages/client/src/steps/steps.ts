import { COPY_STEP, MARKS, startsWithMark } from '@idunn/kernel/messages';
import type { EventAnswer, TransactionAnswer } from '@idunn/schemas';
import { findingRows, SKIPPED_COMMAND } from '../database-text.ts';
import {
  advance,
  isNotable,
  NO_STAGE_HISTORY,
  passedStages,
  type StageHistory,
  type StageName,
  trialIn,
  trialOfEvent,
} from './stages.ts';
import { failedRequestLines, notesOf, replayIn, waitedText, wentWell } from './step-text.ts';

export interface DeploymentStep {
  readonly name: StageName;
  readonly state: 'passed' | 'warned' | 'failed' | 'running' | 'not run';
  readonly atMs?: number;
  readonly tookMs?: number | undefined;
  readonly facts: readonly string[];
  readonly output: readonly Extract<EventAnswer, { event: 'progress' }>[];
}

const BEFORE_ANY_CHANGE: readonly StageName[] = ['plan', 'build', 'rehearsal', 'real requests'];

/** Reconstructs the steps that a terminal showed for a deployment, from its record and the events in its log. */
export function stepsOf(tx: TransactionAnswer, log: readonly EventAnswer[], isOfSettings = false): DeploymentStep[] {
  const { id: transaction, target, result, since, waitingOn } = tx;
  const phases = tx.phases.map((phase) => ({ ...phase, atMs: Date.parse(phase.at) }));
  const outcome = result && ({ event: 'outcome', at: since, target, transaction, ...result } as const);
  const trial = trialIn(result?.migration ?? tx.migration) ?? log.map(trialOfEvent).findLast(Boolean);
  const migrates = (result?.migration?.tookMs ?? null) !== null;

  let history: StageHistory = { ...NO_STAGE_HISTORY, migrates, ...(trial && { trial }) };
  for (const wait of log.flatMap((event) => (event.event === 'wait' && event.wait) || [])) {
    const entered = phases.filter(({ atMs }) => atMs <= Date.parse(wait.since));
    history = advance(history, { phases: entered, wait, outcome: null }, null);
  }
  history = advance(history, { phases, wait: waitingOn, outcome }, null);

  const { stages } = history;
  const passed = passedStages(history, outcome);
  const lines = log.filter((event) => event.event === 'progress');
  const outputs = Map.groupBy(lines, ({ step, at }) =>
    step === 'replay' ? 'real requests' : stages.findLast(({ atMs }) => atMs <= Date.parse(at))?.name,
  );

  return stages.flatMap(({ name, atMs }): DeploymentStep[] => {
    const finished = passed.find((stage) => stage.name === name);
    const step = { name, atMs, tookMs: finished?.tookMs, output: outputs.get(name) ?? [], facts: [] };
    if (finished === undefined) return [{ ...step, state: 'running' }];
    if (finished.hasFailed) return [{ ...step, state: 'failed', facts: failedReplayFacts(tx) }];
    if (name === 'build' && builtNothing(step.output, isOfSettings))
      return [{ ...step, state: 'not run', facts: ['nothing had to be built'] }];

    // Hide the health check's lines. Only the answers from before the app was up are logged, so they look like
    // failures.
    step.output = step.output.filter((line) => line.step !== 'health check');
    if (finished.isUntried)
      return [{ ...step, state: 'not run', ...((result?.migration ?? tx.migration) && stepFindings(name, tx)) }];
    if (isNotable(finished, phases)) return [{ ...step, state: 'passed', ...stepFindings(name, tx) }];

    const skipNotes = phases.find(({ note }) => startsWithMark(note, 'notReplayed'))?.note?.split('; ', 1) ?? [];
    const facts = skipNotes.map((text) => text.replace(MARKS.notReplayed, 'not tried: '));
    return name === 'real requests' ? [{ ...step, state: 'not run', tookMs: undefined, facts }] : [];
  });
}

/**
 * Whether the build stage had nothing to build. An app without build steps logs no note of reuse, so it is recognized
 * by a log that names only the source and the installed release.
 */
const builtNothing = (output: DeploymentStep['output'], isOfSettings: boolean): boolean =>
  output.some(({ step, text }) => step === 'cache' && startsWithMark(text, 'reusedBuild')) ||
  (isOfSettings && output.every(({ step, text }) => /^(?:source|image)$/.test(step) || text.startsWith('sha256:')));

function failedReplayFacts({ result }: TransactionAnswer): string[] {
  const { requests } = Object(result?.refusal?.detail) as { requests?: { tried: number; failed: number } };
  return requests ? [`${requests.failed} of ${requests.tried} recent requests of visitors failed on the copy`] : [];
}

function stepFindings(name: StageName, tx: TransactionAnswer): Partial<DeploymentStep> {
  const { result, phases, target } = tx;
  const migration = result?.migration ?? tx.migration;
  const replay = replayIn(phases.map(({ note }) => note));
  if (name === 'rehearsal' && migration?.database)
    return { facts: findingRows(migration).map((row) => row.join(': ')) };
  if (name === 'rehearsal' && migration?.commandSkipped) return { facts: [SKIPPED_COMMAND] };
  if (name === 'rehearsal' && migration?.kind !== 'fresh-root')
    return { facts: [migration ? 'ran the migration on a copy of the data' : 'started on a copy of the data'] };
  if (name === 'real requests' && replay)
    return { facts: [replay.text], ...(replay.failed > 0 && { state: 'warned' }) };
  if (name === 'migrate' && migration?.backup) return { facts: ['backed up the data first'] };
  if (name === 'snapshot' && migration?.backup) return { facts: ['took a snapshot of all volumes first'] };

  if (name !== 'switch' || result === null || result.requests.measured === false) return {};
  // Do not claim that no request failed in an automatic restart: counting begins only at the switch.
  if (tx.kind === 'continuity' && result.requests.failed === 0) return {};
  return { facts: requestFacts(target, result), ...(result.requests.failed > 0 && { state: 'warned' }) };
}

function requestFacts(target: string, result: NonNullable<TransactionAnswer['result']>): string[] {
  if (result.requests.failed > 0) return failedRequestLines({ ...result, target });
  return [result.requests.held > 0 ? waitedText(result.requests) : 'No request waited or failed.'];
}

/** Says how a failure affected visitors. `wereUnaffected` is true only if the records prove it. */
export function visitorsOf(
  { target, result }: TransactionAnswer,
  steps: readonly DeploymentStep[],
): { text: string; wereUnaffected: boolean } | null {
  if (result === null || wentWell(result.outcome) || steps.length === 0) return null;
  const { outcome, incarnation, requests } = result;
  if (outcome === 'operator-required')
    return { text: 'Idunn can neither finish nor roll back, so the service may be down.', wereUnaffected: false };
  if (outcome === 'rejected') return { text: 'Nothing changed for visitors.', wereUnaffected: true };
  if (incarnation === null && result.static === undefined)
    return { text: 'No version was live afterwards.', wereUnaffected: false };
  if (steps.every(({ name }) => BEFORE_ANY_CHANGE.includes(name))) {
    return { text: 'Visitors were not affected. Idunn did not touch the live version.', wereUnaffected: true };
  }

  const isCounted = requests.measured !== false;
  const sentences = [
    outcome === 'rolled-back' ? 'The version before went live again.' : 'The version before stayed in place.',
    ...(steps.some(({ name }) => name === 'roll out') ? ['Some visitors may have reached the new version.'] : []),
    ...(isCounted
      ? requestFacts(target, result)
      : outcome === 'rolled-back'
        ? ['Requests were not counted, and some may have failed.']
        : []),
  ];
  return { text: sentences.join(' '), wereUnaffected: false };
}

/** The warnings that no step shows. */
export const warningsOf = ({ phases, result }: TransactionAnswer): string[] => [
  ...notesOf(phases).flatMap(({ note, isWarning }) => (isWarning ? note : [])),
  ...(result?.warnings ?? []),
];

/** How far the copy is that a running transaction makes. Any later event means that the copy has ended. */
export function copyUnderWay(log: readonly EventAnswer[]): string | null {
  // A stored log is not in the order of time.
  const last = log.toSorted((one, other) => Date.parse(one.at) - Date.parse(other.at)).at(-1);
  return last?.event === 'progress' && last.step === COPY_STEP ? last.text : null;
}
