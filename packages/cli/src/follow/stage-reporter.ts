import { stripVTControlCharacters } from 'node:util';
import { isNotable, type PassedStage, passedStages, STAGE_WIDTH } from '@idunn/client/steps';
import { shownStep } from '@idunn/client/words';
import { isCachedStep } from '@idunn/kernel/messages';
import type { Environment } from '../edge/environment.ts';
import { abridged, plural, span, stageText } from '../render/format.ts';
import { printable } from '../render/print.ts';
import { type Style, signsOf, styleOf } from '../render/style.ts';
import { fit, pad } from '../render/table.ts';
import { isWindowWait, stageLines } from '../rollouts/render.ts';
import { liveArea } from './live-area.ts';
import { renderWait } from './phases.ts';
import { fold, type Reported, type Reporter, type TransactionProgress } from './progress.ts';
import { noteLines, seconds, stageOutcome } from './stage-outcome.ts';
import { waitLines } from './waits.ts';

const FRAME_MS = 100;
const DOING: Readonly<Record<string, string>> = { rollback: 'Rolling back', restart: 'Restarting' };

/** Finished stages stay on the screen. The current stage is redrawn in place below them. */
export function stageReporter(environment: Environment, start: TransactionProgress): Reporter {
  const { out } = environment;
  const style = styleOf(environment, out);
  const area = liveArea(out);
  let progress = start;
  let frame = 0;
  const draw = (above: readonly string[] = []): void => {
    const lines =
      progress.outcome === null ? currentLines(progress, environment.nowMs(), frame, out.columns, style) : [];
    area.draw(lines, above);
  };
  const stopFrames = environment.every(FRAME_MS, () => {
    frame += 1;
    draw();
  });
  draw([`${DOING[start.request ?? ''] ?? 'Deploying'} ${style.bold(start.target)}`]);

  return {
    get progress() {
      return progress;
    },
    told(followed) {
      const before = progress;
      progress = fold(progress, followed);
      if (before.outcome !== null) return;

      const newlyPassed = passedStages(progress.stageHistory, progress.outcome).slice(
        passedStages(before.stageHistory, null).length,
      );
      const printedNotes = noteLines(before, style);
      const notableStages = newlyPassed.filter((stage) => isNotable(stage, progress.phases));
      const permanentLines = [
        ...notableStages.map((stage) => passedLine(stage, style)),
        ...noteLines(progress, style).filter((line) => !printedNotes.includes(line)),
        ...remarkLines(followed, style),
        ...stageOutcome(progress, style),
      ];
      // Redraw at once only for lines that stay on the screen. A build may print thousands of lines a second, so its
      // output waits for the next frame, which shows the latest line.
      if (permanentLines.length > 0) draw(permanentLines);
    },
    end: stopFrames,
  };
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
function currentLines(progress: TransactionProgress, nowMs: number, frame: number, columns: number, style: Style) {
  const { stageHistory, ahead, rollout, wait, lost } = progress;
  const { spinner } = signsOf(style);
  const stage = stageHistory.stages.at(-1);
  const isCleaningUp = stageHistory.failed !== undefined && stage?.name !== 'roll back';
  const queued = ahead > 0 ? `queued behind ${plural(ahead, 'command')}` : 'queued';
  const name = isCleaningUp ? 'clean up' : (stage?.name ?? queued);
  const sinceMs = (isCleaningUp ? stageHistory.failed?.atMs : stage?.atMs) ?? nowMs;
  const time = nowMs - sinceMs < 1_000 ? '' : span(nowMs - sinceMs);
  const head = `  ${style.bold(`${spinner[frame % spinner.length]} ${pad(name, STAGE_WIDTH)}`)}  ${time}`.trimEnd();

  const step = isCleaningUp || rollout !== undefined ? undefined : stage?.step;
  const stepLines = step === undefined ? [] : [`    ${style.dim(stepText(step))}`];
  // Omit the wait during a snapshot step's rehearsal, which reports its own steps and may not migrate anything.
  const isSnapshotRehearsal = stageHistory.trial !== undefined && stage?.name === 'rehearsal';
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
