import type { OutcomeEvent } from '@idunn/client';
import { mayHaveRun } from '@idunn/client/database-words';
import { notesOf, seconds, waitedText } from '@idunn/client/steps';
import { replicasHeadline } from '../down/render-replicas.ts';
import { waitsHeadline } from '../look/render.ts';
import { printable } from '../render/print.ts';
import { renderRefusal } from '../render/refusal.ts';
import { type Style, signsOf } from '../render/style.ts';
import { migrationOutcome } from './migration.ts';
import { countingWarnings, warningLines } from './outcome.ts';
import type { TransactionProgress } from './progress.ts';
import { failedRequestLines } from './requests.ts';

export { seconds };

export const shortCommit = (revision: string): string => revision.slice(0, 7);

/** The warnings and forecasts of a deployment so far. */
export function noteLines({ phases }: TransactionProgress, style: Style, only?: 'warnings'): string[] {
  return notesOf(phases).flatMap(({ note, isWarning }) => {
    if (isWarning) return [`  ${style.note(`! ${printable(note)}`)}`];
    return only === undefined ? [`    ${printable(note)}`] : [];
  });
}

/**
 * Renders the last lines of `up`, `rollback` or `restart`. They say what serves now. After a failure, they also give
 * the failed stage, the cause and the remedy.
 */
export function stageOutcome(progress: TransactionProgress, style: Style): string[] {
  const { outcome: event, request = 'up' } = progress;
  if (event === null) return [];
  const { refusal, target } = event;
  const waitsLine = waitsHeadline(event, style, request);
  if (waitsLine !== null) return [countingWarnings(waitsLine, event), ...warningLines(event, style)];
  const head = replicasHeadline(event, style, request) ?? headline(progress, event, style);
  const migrationLines = migrationOutcome(event, mayHaveRun(progress.phases));
  const lines = [
    countingWarnings(head, event),
    ...requestLines(event, style),
    ...migrationLines,
    ...warningLines(event, style),
  ];
  if (refusal === null) return lines;
  // Suggest repeating the command only if the remedy names no command of its own.
  const retryHint = refusal.remedy.includes('idunn ') ? [] : [`${style.bold('then:')} idunn ${request} ${target}`];
  return [...lines, ...renderRefusal(refusal, style, event.target), ...retryHint];
}

const PAST_TENSE: Readonly<Record<string, string>> = { rollback: 'rolled back', restart: 'restarted' };

function headline({ stageHistory, request = 'up' }: TransactionProgress, event: OutcomeEvent, style: Style): string {
  const signs = signsOf(style);
  const target = style.bold(event.target);
  const commit = event.revision === null ? '' : ` at ${shortCommit(event.revision)}`;
  const stage = `“${stageHistory.failed?.stage ?? 'plan'}”`;
  const quoted = style.unicode ? stage : stage.replaceAll(/[“”]/g, '"');
  const notDone = `${style.bad(signs.no)} ${target} was not ${PAST_TENSE[request] ?? 'deployed'}`;
  const hasEarlier = event.incarnation !== null || event.static !== undefined;
  const earlierStaysText = hasEarlier ? ' The version before stays in place.' : '';
  const servingText = hasEarlier ? 'The version before serves again.' : 'Nothing serves.';

  switch (event.outcome) {
    case 'admitted':
    case 'restored':
    case 'done': {
      const sign = event.requests.failed > 0 ? style.note('!') : style.good(signs.yes);
      const done = PAST_TENSE[request] === undefined ? '' : `${PAST_TENSE[request]} and `;
      return `${sign} ${target} is ${done}live${commit} after ${seconds(event.durationMs)}.`;
    }
    case 'unchanged':
      return `${style.good(signs.yes)} ${target} is live${commit} already; nothing was done.`;
    case 'rejected':
      return `${notDone}: it was refused at ${quoted}. Nothing was started or stopped.`;
    case 'aborted':
      return `${notDone}: it failed at ${quoted}.${earlierStaysText}`;
    case 'cancelled':
    case 'expired':
      return `${notDone}: it was ${event.outcome} at ${quoted}.${earlierStaysText}`;
    case 'rolled-back':
      return `${notDone}: it failed at ${quoted}. ${servingText}`;
    case 'operator-required':
      return `${style.bad(signs.no)} ${target} failed at ${quoted}, and can neither finish nor roll back.`;
    case 'waiting':
      return `${style.note(signs.wait)} ${target} continues; idunn status --watch shows it.`;
  }
}

/** Reports the requests that were held or failed during the deployment. */
export function requestLines(event: OutcomeEvent, style: Style): string[] {
  const { held, failed, measured } = event.requests;
  if (measured === false) return [];
  if (failed > 0) return failedRequestLines(event).map((line) => `  ${style.note(line)}`);
  return held === 0 ? [] : [`  ${waitedText(event.requests)}`];
}
