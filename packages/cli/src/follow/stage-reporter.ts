import { stripVTControlCharacters } from 'node:util';
import { isNotable, type PassedStage, passedStages, STAGE_WIDTH } from '@idunn/client/steps';
import { shownStep } from '@idunn/client/words';
import { isCachedStep } from '@idunn/kernel/messages';
import type { Environment } from '../edge/environment.ts';
import { abridged, plural, span, stageText } from '../render/format.ts';
import { printable, printLines } from '../render/print.ts';
import { type Style, signsOf, styleOf } from '../render/style.ts';
import { fit, pad } from '../render/table.ts';
import { isWindowWait, stageLines } from '../rollouts/render.ts';
import { liveArea } from './live-area.ts';
import { renderWait } from './phases.ts';
import { fold, type Reported, type Reporter, type TransactionProgress } from './progress.ts';
import { noteLines, seconds, stageOutcome } from './stage-outcome.ts';
import { ordinaryText, waitLines } from './waits.ts';

const FRAME_MS = 100;
const DOING: Readonly<Record<string, string>> = { rollback: 'Rolling back', restart: 'Restarting' };

/** Finished stages stay on the screen. The current stage is redrawn in place below them. */
export function stageReporter(environment: Environment, start: TransactionProgress): Reporter {
  const { out } = environment;
  const style = styleOf(environment, out);
  const { spinner } = signsOf(style);
  const area = liveArea(out);
  let progress = start;
  let frame = 0;
  const draw = (above: readonly string[] = []): void => {
    const lines =
      progress.outcome === null
        ? currentLines(progress, environment.nowMs(), spinner[frame % spinner.length] ?? '', out.columns, style)
        : [];
    area.draw(lines, above);
  };
  const stopFrames = environment.every(FRAME_MS, () => {
    frame += 1;
    draw();
  });
  draw([titleLine(start, style)]);

  return {
    get progress() {
      return progress;
    },
    told(followed) {
      const before = progress;
      progress = fold(progress, followed);
      if (before.outcome !== null) return;

      const lines = permanentLines(before, progress, followed, style);
      // Redraw at once only for lines that stay on the screen. A build may print thousands of lines a second, so its
      // output waits for the next frame, which shows the latest line.
      if (lines.length > 0) draw(lines);
    },
    end: stopFrames,
  };
}

const CHECK_EVERY_MS = 1_000;
/** Some CI systems kill a job that prints nothing. */
const LONGEST_SILENCE_MS = 30_000;

/**
 * Prints the lines that would stay on a terminal's screen, for a pipe or CI. It prints the current stage only if the
 * reader may have to act, or after a long silence.
 */
export function stageLogReporter(environment: Environment, start: TransactionProgress): Reporter {
  const { out } = environment;
  const style: Style = { ...styleOf(environment, out), isBrief: true };
  let progress = start;
  let printedAtMs = 0;
  let printedObstacle: string | null = null;
  const print = (lines: readonly string[]): void => {
    if (lines.length === 0) return;
    printLines(out, lines);
    printedAtMs = environment.nowMs();
  };
  const stopChecks = environment.every(CHECK_EVERY_MS, () => {
    if (progress.outcome !== null) return;
    const nowMs = environment.nowMs();
    const obstacle = obstacleOf(progress, nowMs, style);
    const isNewObstacle = obstacle !== null && obstacle !== printedObstacle;
    printedObstacle = obstacle;
    if (isNewObstacle || nowMs - printedAtMs >= LONGEST_SILENCE_MS)
      print(currentLines(progress, nowMs, signsOf(style).wait, style.columns, style));
  });
  print([titleLine(start, style)]);

  return {
    get progress() {
      return progress;
    },
    told(followed) {
      const before = progress;
      progress = fold(progress, followed);
      if (before.outcome === null) print(permanentLines(before, progress, followed, style));
    },
    end: stopChecks,
  };
}

/** A lost connection, or a wait that is no ordinary part of a deployment and has lasted long enough to be shown. */
function obstacleOf({ wait, lost }: TransactionProgress, nowMs: number, style: Style): string | null {
  if (lost !== null) return lost.code;
  if (wait === null || isWindowWait(wait) || ordinaryText(wait) !== null) return null;
  return waitLines(wait, nowMs, style).length > 0 ? wait.what : null;
}

const titleLine = ({ request, target }: TransactionProgress, style: Style): string =>
  `${DOING[request ?? ''] ?? 'Deploying'} ${style.bold(target)}`;

/** The lines that one report adds for good: finished stages, notes, remarks and the outcome. */
function permanentLines(before: TransactionProgress, after: TransactionProgress, reported: Reported, style: Style) {
  const newlyPassed = passedStages(after.stageHistory, after.outcome).slice(
    passedStages(before.stageHistory, null).length,
  );
  const printedNotes = noteLines(before, style);
  return [
    ...newlyPassed.filter((stage) => isNotable(stage, after.phases)).map((stage) => passedLine(stage, style)),
    ...noteLines(after, style).filter((line) => !printedNotes.includes(line)),
    ...remarkLines(reported, style),
    ...stageOutcome(after, style),
  ];
}

function passedLine({ name, tookMs, hasFailed }: PassedStage, style: Style): string {
  const sign = hasFailed ? style.bad(signsOf(style).no) : style.good(signsOf(style).yes);
  return `  ${sign} ${pad(name, STAGE_WIDTH)}  ${style.dim(seconds(tookMs))}`;
}

/** A cache or rollout message is replaced immediately and would never be seen in place, so print it permanently. */
function remarkLines(reported: Reported, style: Style): string[] {
  if (reported.kind !== 'event' || reported.event.event !== 'progress') return [];
  const { step, text } = reported.event;
  const isRemark = ['busy', 'cache', 'rollout'].includes(step) || isCachedStep(text);
  return isRemark ? [style.dim(`    ${step}: ${printable(text)}`)] : [];
}

/** The current stage with its time and its step. Lines that ask the reader to act are never truncated. */
function currentLines(progress: TransactionProgress, nowMs: number, sign: string, columns: number, style: Style) {
  const { stageHistory, ahead, rollout, wait, lost } = progress;
  const stage = stageHistory.stages.at(-1);
  const isCleaningUp = stageHistory.failed !== undefined && stage?.name !== 'roll back';
  const queued = ahead > 0 ? `queued behind ${plural(ahead, 'command')}` : 'queued';
  const name = isCleaningUp ? 'clean up' : (stage?.name ?? queued);
  const sinceMs = (isCleaningUp ? stageHistory.failed?.atMs : stage?.atMs) ?? nowMs;
  const time = nowMs - sinceMs < 1_000 ? '' : span(nowMs - sinceMs);
  const head = `  ${style.bold(`${sign} ${pad(name, STAGE_WIDTH)}`)}  ${time}`.trimEnd();

  const step = isCleaningUp || rollout !== undefined ? undefined : stage?.step;
  const stepLines = step === undefined ? [] : [`    ${style.dim(stepText(step))}`];
  // Omit the wait for a snapshot step's rehearsal, which reports its own steps and may not migrate anything. A freeze
  // waits in the same stage, and must be shown.
  const isOrdinary = wait !== null && ordinaryText(wait) !== null;
  const isSnapshotRehearsal = stageHistory.trial !== undefined && stage?.name === 'rehearsal' && isOrdinary;
  const below = [
    ...(rollout === undefined ? [] : [stageText(rollout), ...stageLines(rollout, style)]),
    ...(isWindowWait(wait) || isSnapshotRehearsal || lost !== null ? [] : waitLines(wait, nowMs, style)),
    ...renderWait({ wait: null, lost }, style).map((line) => line.trimStart()),
  ];
  return [...[head, ...stepLines].map((line) => fit(line, columns - 1)), ...below.map((line) => `    ${line}`)];
}

/** Reduces a step's output to one line: for a progress bar its last state, without colours. */
export function stepText({ step, text }: { readonly step: string; readonly text: string }): string {
  // Idunn's own last step, `install`, could be mistaken for a step of the recipe, so it gets another text.
  if (step === 'install' && /^sha256:\w+$/.test(text)) return 'storing the release';
  const last =
    stripVTControlCharacters(text)
      .trim()
      .split(/[\r\n]/)
      .at(-1) ?? '';
  return printable(abridged(`${shownStep(step)}: ${last.replaceAll(/\s+/g, ' ')}`));
}
