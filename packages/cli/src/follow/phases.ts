import type { WaitNoteAnswer } from '@idunn/client';
import { waitFacts } from '@idunn/kernel/messages';
import { duration, plural, stageText, timeOf } from '../render/format.ts';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';
import { pad } from '../render/table.ts';
import { isWindowWait, stageLines } from '../rollouts/render.ts';
import type { PhaseEnd, PhaseLine, TransactionProgress } from './progress.ts';
import { waitLines } from './waits.ts';

const NAME_WIDTH = 'write-lease-granted'.length;
const TIME_WIDTH = 10;

/** One finished phase: whether it was reached, its name, its duration and its note. */
export function renderPhase(line: PhaseLine, end: PhaseEnd, style: Style): string {
  const took = line.tookMs === null ? '' : duration(line.tookMs);
  const note = line.note === null ? '' : `  ${style.dim(line.note)}`;
  const sign = end === 'stopped' ? style.bad(signsOf(style).no) : style.good(signsOf(style).yes);
  return `  ${sign} ${pad(line.phase, NAME_WIDTH)} ${took.padStart(TIME_WIDTH)}${note}`;
}

/** The current phase, with its running time, its step, and the reason for any wait. */
export function renderCurrent(progress: TransactionProgress, nowMs: number, frame: number, style: Style): string[] {
  const { spinner } = signsOf(style);
  const sign = style.bold(spinner[frame % spinner.length] ?? '');
  const current = progress.phases.at(-1);
  const { rollout } = progress;
  if (rollout !== undefined && current !== undefined) {
    const head = `  ${sign} ${currentText({ ...current, note: null }, nowMs, style)}  ${stageText(rollout)}`;
    const waiting = isWindowWait(progress.wait) ? [] : renderWait(progress, style);
    return [head, ...stageLines(rollout, style).map((line) => `      ${line}`), ...waiting];
  }
  const lines = [
    current === undefined ? `  ${sign} ${queuedText(progress)}` : `  ${sign} ${currentText(current, nowMs, style)}`,
  ];
  if (progress.step !== null) lines.push(style.dim(`      ${progress.step.step}: ${printable(progress.step.text)}`));
  if (!style.isBrief || progress.lost !== null) return [...lines, ...renderWait(progress, style)];
  return [...lines, ...waitLines(progress.wait, nowMs, style).map((line) => `    ${line}`)];
}

const queuedText = ({ ahead }: TransactionProgress): string =>
  ahead > 0 ? `queued behind ${plural(ahead, 'command')}` : 'queued';

function currentText(line: PhaseLine, nowMs: number, style: Style): string {
  const running = duration(line.tookMs ?? Math.max(0, nowMs - line.atMs)).padStart(TIME_WIDTH);
  if (style.isBrief) return `working ${running}`;
  const note = line.note === null ? '' : `  ${style.dim(line.note)}`;
  return `${style.bold(pad(line.phase, NAME_WIDTH))} ${running}${note}`;
}

/** Describes a wait: its cause, its start, its deadline and its remedy. */
export function waitText(wait: WaitNoteAnswer): string {
  const { what, since, until, remedy } = wait;
  const { code, endsAlone } = waitFacts(wait);
  // Omit `until` for a rehearsal. It is the build's deadline, and the wait's text names the much shorter real limit.
  const isRehearsal = code === 'rehearsal';
  const limit = until === null ? ', without a limit' : isRehearsal ? '' : `, until ${timeOf(until)} at most`;
  const ending = endsAlone ? remedy : `what to do: ${remedy}`;
  return printable(`on ${withoutStop(what)}, since ${timeOf(since)}${limit}; ${withoutStop(ending)}`);
}

const withoutStop = (sentence: string): string => sentence.replace(/\.$/, '');

/** Shows every wait, so that none is silent (F2). */
export function renderWait({ wait, lost }: Pick<TransactionProgress, 'wait' | 'lost'>, style: Style): string[] {
  const lines: string[] = [];
  if (wait !== null) {
    lines.push(`      ${style.note('waiting')} ${waitText(wait)}`);
  }
  if (lost !== null) {
    const next = lost.code.startsWith('host-') ? '' : ' The next daemon resumes the recorded work.';
    lines.push(`      ${style.note(lost.reason)}; asking again. ${lost.remedy}${next}`);
  }
  return lines;
}
