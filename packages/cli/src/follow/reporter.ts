import type { CommandRequest, EventAnswer, RolloutLine, StagedStatus } from '@idunn/client';
import type { Environment } from '../edge/environment.ts';
import { printable, printJson, printLines } from '../render/print.ts';
import { type Style, styleOf } from '../render/style.ts';
import { fit } from '../render/table.ts';
import { stageText } from '../render/words.ts';
import { isWindowWait, stageLines } from '../rollouts/render.ts';
import { renderOutcome } from './outcome.ts';
import { renderCurrent, renderPhase, renderWait } from './phases.ts';
import { fold, noProgress, overPhases, type Reported, type Reporter, type TransactionProgress } from './progress.ts';
import { stageReporter } from './stage-reporter.ts';

export type { Reporter };

/** `stages` and `live` are for a terminal: the first shows the stages, the second every phase. */
export type ReportKind = 'stages' | 'live' | 'plain' | 'json';

export function reporterFor(
  kind: ReportKind,
  environment: Environment,
  target: string,
  transaction: string,
  request?: CommandRequest['kind'],
): Reporter {
  const start = { ...noProgress(target, transaction), ...(request === undefined ? {} : { request }) };
  switch (kind) {
    case 'json':
      return jsonReporter(environment, start);
    case 'plain':
      return plainReporter(environment, start);
    case 'live':
      return liveReporter(environment, start);
    case 'stages':
      return stageReporter(environment, start);
  }
}

/** A log hears of a rollout this often while only its counts change; some CI systems end a job that is silent. */
const ROLLOUT_AGAIN_MS = 30_000;

/** Answers whether a rollout is worth another entry in a log. */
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

/** One JSON object a line. A snapshot stands for events that were missed, so it is told as those events. */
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

/** A wait that is over sooner is not worth a line. */
const WORTH_SAYING_MS = 1_000;

/** A line for each thing that is over, and for each wait that lasts; for logs, pipes and CI. */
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
      // The first word of each step; what it prints is kept, and comes with a failure.
      if (progress.step !== null && (progress.step.step !== before.step?.step || isOfRollout(followed))) {
        say([`      ${progress.step.step}: ${printable(progress.step.text)}`]);
      }
      if (progress.outcome !== null && before.outcome === null)
        say(renderOutcome(progress.outcome, style, progress.request));
    },
    end() {
      cancelWait();
    },
  };
}

const FRAME_MS = 100;

/** Done phases scroll by; what is at work is drawn again in place below them. */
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
  printLines(out, [header(start, style)]);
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
        const text = renderPhase(line, end, style);
        // The last note may name a file, which is of no use when it is cut.
        printLines(out, [line.phase === 'complete' ? text : fit(text, out.columns)]);
      }
      const { step } = progress;
      // What the cache says is over at once, and would never be seen.
      const isCached = step?.step !== before.step?.step && (step?.step === 'cache' || step?.text.startsWith('reused '));
      if (step !== null && (isCached || isOfRollout(followed))) {
        printLines(out, [`      ${step.step}: ${printable(step.text)}`]);
      }
      if (progress.outcome !== null && before.outcome === null) {
        printLines(out, renderOutcome(progress.outcome, style, progress.request));
      }
      draw();
    },
    end() {
      stopFrames();
    },
  };
}

/** Without a wait that is over sooner than it could be read. */
const worthShowing = (progress: TransactionProgress, nowMs: number): TransactionProgress =>
  progress.wait !== null && nowMs - Date.parse(progress.wait.since) < WORTH_SAYING_MS
    ? { ...progress, wait: null }
    : progress;

/** Each decision of a rollout stays on the screen. */
const isOfRollout = (told: Reported): boolean =>
  told.kind === 'event' && told.event.event === 'progress' && told.event.step === 'rollout';

const header = ({ target, transaction }: TransactionProgress, style: Style): string =>
  `${style.bold(target)}  ${style.dim(transaction)}`;

function newlyOver(before: TransactionProgress, after: TransactionProgress): ReturnType<typeof overPhases> {
  const told = new Set(overPhases(before).map(({ line }) => line.phase));
  return overPhases(after).filter(({ line }) => !told.has(line.phase));
}
