import type { BatchAnswer, BatchPlan, BatchTarget } from '@idunn/client';
import { STAGE_WIDTH } from '@idunn/client/steps';
import type { TransactionProgress } from '../follow/progress.ts';
import { noteLines, seconds, shortCommit } from '../follow/stage-outcome.ts';
import { stepText } from '../follow/stage-reporter.ts';
import { ordinaryText, waitLines } from '../follow/waits.ts';
import { ago, dateTimeOf, duration, plural, roughSpan, short, span } from '../render/format.ts';
import { type Style, signsOf } from '../render/style.ts';
import { pad, table } from '../render/table.ts';

export const isWell = ({ outcome }: BatchTarget): boolean =>
  outcome === 'admitted' || outcome === 'unchanged' || outcome === 'done';

const list = (label: string, names: readonly string[]): string =>
  names.length === 0 ? '' : `${label} ${names.join(', ')}`;

const dependencyText = ({ after, neededBy }: Pick<BatchTarget, 'after' | 'neededBy'>): string =>
  [list('after', after), list('needed by', neededBy)].filter(Boolean).join('; ');

/** Renders one line for each target in the batch's order, and then the providers that stay as they are. */
export const renderOrder = (
  targets: readonly (Pick<BatchTarget, 'target' | 'after' | 'neededBy'> & { readonly ref: string | null })[],
  reused: BatchAnswer['reused'],
  style: Style,
): string[] =>
  table([
    ...targets.map((one) => [`  ${style.bold(one.target)}`, one.ref ?? '', dependencyText(one)]),
    ...reused.map(({ target, neededBy }) => [`  ${target}`, 'stays as it is', list('needed by', neededBy)]),
  ]).map((line) => line.trimEnd());

export const renderBatchPlan = ({ targets, reused, parallel }: BatchPlan, style: Style): string[] => [
  `${plural(targets.length, 'service')} in this order, at most ${parallel} at once:`,
  ...renderOrder(
    targets.map(({ commit, ...one }) => ({ ...one, ref: commit })),
    reused,
    style,
  ),
  'Nothing was deployed. idunn plan SERVICE shows the whole plan of one.',
];

function dueText({ dueAt, timeZone }: NonNullable<BatchAnswer['schedule']>, nowMs: number): string {
  const local = `${new Date(dueAt).toLocaleString('sv-SE', { timeZone })} ${timeZone}`;
  const leftMs = Date.parse(dueAt) - nowMs;
  const left = leftMs < 1_000 ? '' : ` (in ${roughSpan(leftMs)})`;
  return `${timeZone === 'UTC' ? '' : `${local} = `}${dateTimeOf(dueAt)}${left}`;
}

export const renderScheduled = (batch: BatchAnswer, nowMs: number, idunn: string, style: Style): string[] =>
  batch.schedule === undefined
    ? []
    : [
        `${style.bold(batch.title)} is scheduled for ${dueText(batch.schedule, nowMs)}.`,
        ...renderOrder(batch.targets, batch.reused, style),
        `No handover begins under a freeze, or after ${dateTimeOf(batch.schedule.latestAt)}.`,
        'A service that is deployed, rolled back or taken down meanwhile is left as it is.',
        `  follow it:   ${idunn} status ${batch.id} --watch`,
        `  withdraw it: ${idunn} cancel ${batch.id}`,
      ];

export function batchHead(batch: BatchAnswer, nowMs: number, style: Style): string {
  const { title, id, targets, parallel, schedule, cancelledBy } = batch;
  const facts = [
    `${plural(targets.length, 'service')}${targets.length > parallel ? `, ${parallel} at once` : ''}`,
    ...(schedule === undefined ? [] : [`due ${dueText(schedule, nowMs)}`]),
    ...(cancelledBy === undefined ? [] : [`cancelled by ${cancelledBy}`]),
  ];
  return `${style.bold(title)}  ${style.dim(id)}  ${facts.join('; ')}`;
}

/** What a target without a transaction is waiting for. */
export function waitingText({ after, state, ref }: BatchTarget, batch: BatchAnswer): string {
  if (batch.state === 'scheduled') return [`at ${short(ref ?? '')}`, list('after', after)].filter(Boolean).join(', ');
  if (state === 'running') return batch.schedule === undefined ? 'being submitted' : 'for the commands in its queue';
  const ahead = batch.targets.filter((one) => one.state !== 'ended' && after.includes(one.target));
  return (
    list(
      'for',
      ahead.map(({ target }) => target),
    ) || 'for its turn'
  );
}

interface RowMoment {
  readonly nowMs: number;
  readonly frame?: number;
  readonly progress?: TransactionProgress | undefined;
  /** Use plain user-facing words instead of phase and outcome names. */
  readonly inStages?: boolean;
}

const PLAIN_OUTCOMES: Readonly<Record<string, string>> = { admitted: 'live', aborted: 'failed', rejected: 'refused' };

export const outcomeWord = (outcome: string | null, inStages: boolean): string =>
  (inStages ? PLAIN_OUTCOMES[`${outcome}`] : undefined) ?? `${outcome}`;

/** A target's row: its sign and name, its state, and details. */
export function targetRow(
  entry: BatchTarget,
  batch: BatchAnswer,
  { nowMs, frame, progress, inStages = false }: RowMoment,
  style: Style,
): string[] {
  const signs = signsOf(style);
  const row = (sign: string, state: string, detail: string): string[] => [`  ${sign} ${entry.target}`, state, detail];
  if (entry.outcome !== null) {
    const paint = isWell(entry) ? style.good : entry.outcome === 'skipped' ? style.note : style.bad;
    const { revision = null, durationMs } = progress?.outcome ?? {};
    const took = [
      revision === null ? '' : `at ${(inStages ? shortCommit : short)(revision)}`,
      durationMs === undefined ? '' : `in ${(inStages ? seconds : duration)(durationMs)}`,
    ];
    const detail = entry.refusal?.reason.split('\n')[0] ?? took.filter(Boolean).join(' ');
    const { requests, warnings } = progress?.outcome ?? {};
    const needsAttention = isWell(entry) && ((requests?.failed ?? 0) > 0 || warnings !== undefined);
    const sign = needsAttention ? style.note('!') : paint(isWell(entry) ? signs.yes : signs.no);
    return row(sign, paint(outcomeWord(entry.outcome, inStages)), detail);
  }

  if (entry.transaction === null) {
    return row(
      style.dim(signs.wait),
      batch.state === 'scheduled' ? 'scheduled' : 'waiting',
      style.dim(waitingText(entry, batch)),
    );
  }

  if (frame === undefined) return row(signs.arrow, 'running', entry.transaction);
  const spinner = style.bold(signs.spinner[frame % signs.spinner.length] ?? '');
  if (inStages) return row(spinner, ...stageCells(progress, nowMs, style));
  const { phases = [], wait = null, step = null } = progress ?? {};
  const lasting = wait !== null && nowMs - Date.parse(wait.since) >= 1_000 ? `waiting on ${wait.what}` : '';
  const took = duration(Math.max(0, nowMs - (phases[0]?.atMs ?? nowMs))).padEnd(7);
  const detail = lasting === '' && step !== null ? style.dim(`${step.step}: ${step.text}`) : style.note(lasting);
  // Padded to the longest phase name, so that the columns do not shift.
  return row(spinner, (phases.at(-1)?.phase ?? 'queued').padEnd(19), `${took} ${detail.replaceAll(/\s/g, ' ')}`);
}

/** The current stage, its time, and the most informative of its wait, its step and the deployment's last note. */
function stageCells(progress: TransactionProgress | undefined, nowMs: number, style: Style): [string, string] {
  const stage = progress?.stageHistory.stages.at(-1);
  if (progress === undefined || stage === undefined) return [pad('queued', STAGE_WIDTH), ''];
  const [waiting] = waitLines(progress.wait, nowMs, style);
  const isHeldUp = progress.wait !== null && ordinaryText(progress.wait) === null;
  const step = stage.step && style.dim(stepText(stage.step));
  const detail = (isHeldUp ? waiting : undefined) ?? step ?? noteLines(progress, style).at(-1)?.trim() ?? waiting;
  return [pad(stage.name, STAGE_WIDTH), `${span(Math.max(0, nowMs - stage.atMs)).padEnd(5)} ${detail ?? ''}`];
}

export const renderBatch = (batch: BatchAnswer, nowMs: number, style: Style): string[] => [
  batchHead(batch, nowMs, style),
  style.dim(`  asked by ${batch.actor} ${ago(batch.acceptedAt, nowMs)}${batch.reason ? `: ${batch.reason}` : ''}`),
  ...table(batch.targets.map((one) => targetRow(one, batch, { nowMs }, style))).map((line) => line.trimEnd()),
];

export function closingSentence(
  { title, targets, durationMs }: BatchAnswer,
  style: Style,
  inStages = false,
  failedRequests = 0,
): string {
  const counts = [...Map.groupBy(targets, ({ outcome }) => outcome)].map(([outcome, all]) => {
    const isNamed = !all.every(isWell) && all.length <= 5;
    const names = isNamed ? ` (${all.map(({ target }) => target).join(', ')})` : '';
    return `${all.length} ${outcomeWord(outcome, inStages)}${names}`;
  });
  const good = failedRequests > 0 ? style.note('!') : style.good(signsOf(style).yes);
  const sign = targets.every(isWell) ? good : style.bad(signsOf(style).no);
  const failed = failedRequests > 0 ? `; ${plural(failedRequests, 'request')} failed` : '';
  const took = durationMs ? ` after ${duration(durationMs)}` : '';
  return `${sign} ${style.bold(title)} ended${took}: ${counts.join(', ')}${failed}.`;
}
