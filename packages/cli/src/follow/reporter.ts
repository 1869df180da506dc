import type { CommandRequest, EventAnswer, RolloutLine, StagedStatus } from '@idunn/client';
import { mayHaveRun } from '@idunn/client/database-words';
import { startsWithMark } from '@idunn/kernel/messages';
import type { Environment } from '../edge/environment.ts';
import { stageText } from '../render/format.ts';
import { printable, printJson, printLines } from '../render/print.ts';
import { type Style, styleOf } from '../render/style.ts';
import { fit } from '../render/table.ts';
import { isWindowWait, stageLines } from '../rollouts/render.ts';
import { renderOutcome } from './outcome.ts';
import { renderCurrent, renderPhase, renderWait } from './phases.ts';
import { fold, noProgress, overPhases, type Reported, type Reporter, type TransactionProgress } from './progress.ts';
import { noteLines } from './stage-outcome.ts';
import { stageLogReporter, stageReporter } from './stage-reporter.ts';
import { type StepLines, stepLines } from './step-lines.ts';

export type { Reporter };

/**
 * `stages` and `live` redraw a terminal: the first shows the stages, the second every phase. `stage-log` and `plain`
 * show the same two without redrawing.
 */
export type ReportKind = 'stages' | 'live' | 'stage-log' | 'plain' | 'json';

export const showsStages = (kind: ReportKind): boolean => kind === 'stages' || kind === 'stage-log';

export function reporterFor(
  kind: ReportKind,
  environment: Environment,
  target: string,
  transaction: string,
  request?: CommandRequest['kind'],
  restoredPath?: string,
): Reporter {
  const start = { ...noProgress(target, transaction), restoredPath, ...(request === undefined ? {} : { request }) };
  switch (kind) {
    case 'json':
      return jsonReporter(environment, start);
    case 'plain':
      return plainReporter(environment, start);
    case 'live':
      return liveReporter(environment, start);
    case 'stages':
      return stageReporter(environment, start);
    case 'stage-log':
      return stageLogReporter(environment, start);
  }
}

/** How often to log a rollout while only its counts change. Some CI systems kill a job that prints nothing. */
const ROLLOUT_AGAIN_MS = 30_000;

/** Returns a function that decides whether a rollout needs another log entry. */
function rolloutPace(environment: Environment): (rollout: StagedStatus) => boolean {
  let said = { revision: -1, atMs: 0 };
  return ({ revision, state }) => {
    const atMs = environment.nowMs();
    const isNews = revision !== said.revision && state !== 'draining';
    if (!isNews && atMs - said.atMs < ROLLOUT_AGAIN_MS) return false;
    said = { revision, atMs };
    return true;
  };
}

/** Prints one JSON object per line. A snapshot replaces missed events, so it is printed as those events. */
function jsonReporter(environment: Environment, start: TransactionProgress): Reporter {
  const { out } = environment;
  const isDue = rolloutPace(environment);
  let progress = start;
  return {
    get progress() {
      return progress;
    },
    told(followed) {
      const before = progress;
      progress = fold(progress, followed);
      if (followed.kind === 'event') printJson({ out }, followed.event);
      if (followed.kind === 'rollout' && isDue(followed.rollout)) {
        const at = new Date(environment.nowMs()).toISOString();
        printJson({ out }, { event: 'rollout', at, ...followed.rollout } satisfies RolloutLine);
      }
      if (followed.kind !== 'snapshot') return;
      for (const event of missedEvents(before, progress)) printJson({ out }, event);
    },
    end: () => undefined,
  };
}

function missedEvents(before: TransactionProgress, after: TransactionProgress): EventAnswer[] {
  const { target, transaction } = after;
  const phases = after.phases
    .filter((line) => !before.phases.some(({ phase }) => phase === line.phase))
    .map(({ phase, atMs, tookMs, note }): EventAnswer => {
      return { event: 'phase', at: new Date(atMs).toISOString(), target, transaction, phase, tookMs, note };
    });
  return after.outcome === null ? phases : [...phases, after.outcome];
}

/** Shorter waits are not shown. */
const WORTH_SAYING_MS = 1_000;

/** Prints a line for each finished phase and each long wait. Older scripts read these lines. */
function plainReporter(environment: Environment, start: TransactionProgress): Reporter {
  const style = styleOf(environment, environment.out);
  const say = (lines: readonly string[]): void => printLines(environment.out, lines);
  let progress = start;
  const isDue = rolloutPace(environment);
  let cancelWait = (): void => undefined;
  const noteWait = (before: TransactionProgress): void => {
    if (progress.wait?.what === before.wait?.what) return;
    cancelWait();
    const { wait } = progress;
    if (wait === null || isWindowWait(wait)) return;
    cancelWait = environment.after(WORTH_SAYING_MS, () => say(renderWait({ wait, lost: null }, style)));
  };
  const sayStep: StepLines['add'] = ({ step, text }) => say([`      ${step}: ${printable(text)}`]);
  const steps = stepLines(environment, sayStep);
  say([header(start, style)]);
  return {
    get progress() {
      return progress;
    },
    told(followed) {
      const before = progress;
      progress = fold(progress, followed);
      say(newlyOver(before, progress).map(({ line, end }) => renderPhase(line, end, style)));
      noteWait(before);
      if (followed.kind === 'rollout' && isDue(followed.rollout)) {
        say([`      ${stageText(followed.rollout)}`, ...stageLines(followed.rollout).map((line) => `        ${line}`)]);
      }
      if (progress.lost !== null && before.lost === null) say(renderWait({ wait: null, lost: progress.lost }, style));
      if (progress.step === null || progress.outcome !== null) steps.stop();
      else if (isOfRollout(followed)) sayStep(progress.step);
      else if (progress.step !== before.step) steps.add(progress.step);
      if (progress.outcome !== null && before.outcome === null)
        say(
          renderOutcome(progress.outcome, style, progress.request, mayHaveRun(progress.phases), progress.restoredPath),
        );
    },
    end() {
      steps.stop();
      cancelWait();
    },
  };
}

const FRAME_MS = 100;

/** Finished phases scroll by. The current phase is redrawn in place below them. */
function liveReporter(environment: Environment, start: TransactionProgress): Reporter {
  const { out } = environment;
  const style = styleOf(environment, out);
  let progress = start;
  let frame = 0;
  let drawn = 0;
  const erase = (): void => {
    if (drawn > 0) out.write(`\u001b[${drawn}A\u001b[J`);
    drawn = 0;
  };
  const draw = (): void => {
    if (progress.outcome !== null) return;
    const lines = renderCurrent(worthShowing(progress, environment.nowMs()), environment.nowMs(), frame, style).map(
      (line) => fit(line, out.columns),
    );
    printLines(out, lines);
    drawn = lines.length;
  };
  const stopFrames = environment.every(FRAME_MS, () => {
    frame += 1;
    erase();
    draw();
  });
  if (!style.isBrief) printLines(out, [header(start, style)]);
  draw();
  return {
    get progress() {
      return progress;
    },
    told(followed) {
      const before = progress;
      progress = fold(progress, followed);
      erase();
      for (const { line, end } of newlyOver(before, progress)) {
        if (style.isBrief) {
          printLines(out, noteLines({ ...progress, phases: [line] }, style));
          continue;
        }
        const text = renderPhase(line, end, style);
        // Do not truncate the last note, because it may name a file.
        printLines(out, [line.phase === 'complete' ? text : fit(text, out.columns)]);
      }
      const { step } = progress;
      // A cache message is replaced immediately and would never be seen, so print it permanently.
      const isCached =
        step?.step !== before.step?.step && (step?.step === 'cache' || startsWithMark(step?.text, 'reused'));
      if (step !== null && (isCached || isOfRollout(followed))) {
        printLines(out, [`      ${step.step}: ${printable(step.text)}`]);
      }
      if (progress.outcome !== null && before.outcome === null) {
        printLines(
          out,
          renderOutcome(progress.outcome, style, progress.request, mayHaveRun(progress.phases), progress.restoredPath),
        );
      }
      draw();
    },
    end() {
      stopFrames();
    },
  };
}

/** Hides a wait that may end before it can be read. */
const worthShowing = (progress: TransactionProgress, nowMs: number): TransactionProgress =>
  progress.wait !== null && nowMs - Date.parse(progress.wait.since) < WORTH_SAYING_MS
    ? { ...progress, wait: null }
    : progress;

/** Each decision of a rollout stays on the screen. */
const isOfRollout = (printed: Reported): boolean =>
  printed.kind === 'event' && printed.event.event === 'progress' && printed.event.step === 'rollout';

const header = ({ target, transaction }: TransactionProgress, style: Style): string =>
  `${style.bold(target)}  ${style.dim(transaction)}`;

function newlyOver(before: TransactionProgress, after: TransactionProgress): ReturnType<typeof overPhases> {
  const printed = new Set(overPhases(before).map(({ line }) => line.phase));
  return overPhases(after).filter(({ line }) => !printed.has(line.phase));
}
