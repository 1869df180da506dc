import type { CommandRequest, OutcomeEvent } from '@idunn/client';
import { replicasHeadline } from '../down/render-replicas.ts';
import { waitsHeadline } from '../look/render.ts';
import { duration, plural, short } from '../render/format.ts';
import { printable } from '../render/print.ts';
import { renderRefusal } from '../render/refusal.ts';
import { type Style, signsOf } from '../render/style.ts';
import { withWarningCount } from '../render/warnings.ts';
import { siteHeadline } from '../status/render-site.ts';
import { migrationOutcome } from './migration.ts';
import { failedRequestLines, failedRequests } from './requests.ts';

/** The end of a transaction: one sentence on what is admitted now, then the reason if it failed. */
export function renderOutcome(
  event: OutcomeEvent,
  style: Style,
  request?: CommandRequest['kind'],
  hasRun: boolean = false,
  restoredPath?: string,
): string[] {
  const special =
    waitsHeadline(event, style, request) ??
    replicasHeadline(event, style, request) ??
    siteHeadline(event, style, request) ??
    (request === 'restore' ? (restoreHeadline(event, style, restoredPath) ?? headline(event, style)) : null);
  return [
    countingWarnings(special ?? endHeadline(event, style, request) ?? headline(event, style), event),
    ...(special === null ? [...failedRequestLines(event), ...migrationOutcome(event, hasRun)] : []),
    ...warningLines(event, style),
    ...(event.refusal === null ? [] : renderRefusal(event.refusal, style, event.target)),
  ];
}

/** A failure's headline has no tick, and its cause matters more. */
export const countingWarnings = (line: string, { refusal, warnings = [] }: OutcomeEvent): string =>
  withWarningCount(line, refusal === null ? warnings.length : 0);

export const warningLines = ({ warnings = [] }: Pick<OutcomeEvent, 'warnings'>, style: Style): string[] =>
  warnings.flatMap((warning) =>
    warning.split('\n').map((line, index) => `${index === 0 ? `${style.note('warning:')} ` : ''}${printable(line)}`),
  );

/** The headline of `idunn down` and `idunn remove`. `null` if the usual sentence fits. */
function endHeadline(
  { outcome, target, durationMs }: OutcomeEvent,
  style: Style,
  request?: CommandRequest['kind'],
): string | null {
  const start = `${style.good(`${signsOf(style).yes} ${outcome}:`)} ${style.bold(target)}`;
  if (request === 'remove' && outcome === 'done') return `${start} is removed after ${duration(durationMs)}.`;
  if (request !== 'down') return null;
  const back = `idunn up ${target} starts it again.`;
  if (outcome === 'done') return `${start} is down after ${duration(durationMs)}, and its state is kept; ${back}`;
  return outcome === 'unchanged' ? `${start} was down already; ${back}` : null;
}

/**
 * The commit that the daemon deploys after a restore, or `null`. Such a restore's result has a commit, but no build.
 */
export const commitAfterRestore = ({ incarnation, revision }: OutcomeEvent): string | null =>
  incarnation === null ? revision : null;

function restoreHeadline(event: OutcomeEvent, style: Style, path = 'the state'): string | null {
  const { outcome, target, incarnation, durationMs } = event;
  const signs = signsOf(style);
  const state = `${printable(path)} of ${style.bold(target)}`;
  if (outcome === 'aborted' || outcome === 'cancelled') {
    const back = outcome === 'aborted' && incarnation !== null ? ', and Idunn starts it again' : '';
    return `${style.bad(`${signs.no} ${outcome}:`)} ${state} is as it was before${back}.`;
  }
  if (outcome !== 'done') return null;
  const commit = commitAfterRestore(event);
  const start = incarnation === null ? `idunn up ${target} starts it` : 'Idunn starts it again';
  const next = commit === null ? start : `Idunn deploys commit ${short(commit)} on it`;
  return `${style.good(`${signs.yes} done:`)} ${state} is restored after ${duration(durationMs)}; ${next}.`;
}

function headline(event: OutcomeEvent, style: Style): string {
  const signs = signsOf(style);
  const target = style.bold(event.target);
  const build = event.revision === null ? '' : ` at ${short(event.revision)}`;
  const took = duration(event.durationMs);
  // Scripts read the full form, so it keeps the released word.
  const live = style.isBrief ? 'live' : 'admitted';
  const word = event.outcome === 'admitted' ? live : event.outcome;
  const good = failedRequests(event) > 0 ? style.note(`! ${word}:`) : style.good(`${signs.yes} ${word}:`);
  const bad = style.bad(`${signs.no} ${event.outcome}:`);
  switch (event.outcome) {
    case 'admitted':
      return `${good} ${target}${build} serves${asIncarnation(event)} after ${took} (${measures(event)}).`;
    case 'restored':
      return `${good} ${target}${build} serves again${asIncarnation(event)} after ${took}.`;
    case 'unchanged':
      return `${good} ${target}${build} was ${live} already${asIncarnation(event)}; nothing was done.`;
    case 'done':
      return (
        `${good} the state of ${target} is taken over; a waiting deployment or idunn up ${event.target} can now ` +
        'use it.'
      );
    case 'rejected':
      return `${bad} ${target} was left as it is; nothing was started or stopped (${took}).`;
    case 'aborted':
    case 'cancelled':
    case 'expired':
      return event.incarnation === null
        ? `${bad} nothing of ${target} is ${live}, as before (${took}).`
        : `${bad} ${target} keeps its earlier build (${took}).`;
    case 'rolled-back':
      if (event.incarnation === null)
        return `${bad} nothing of ${target} is ${live}, as before (${took}; ${measures(event)}).`;
      return `${bad} ${target} serves its earlier incarnation again (${took}; ${measures(event)}).`;
    case 'operator-required':
      return `${bad} ${target} can neither finish nor roll back (${took}).`;
    case 'waiting':
      return `${style.note(`${signs.wait} waiting:`)} ${target} continues; idunn status --watch shows it.`;
  }
}

const asIncarnation = ({ incarnation }: OutcomeEvent): string =>
  incarnation === null ? '' : ` as ${short(incarnation)}`;

/** Shows only the figures that were measured. */
function measures(event: OutcomeEvent): string {
  return [`${duration(event.ownMs)} of it Idunn's own`, ...gapOf(event), ...requestsOf(event)].join(', ');
}

/** A write gap that is longer than the deployment is not shown. It only means that the service was idle beforehand. */
function gapOf({ writeGapMs, durationMs }: OutcomeEvent): string[] {
  if (writeGapMs === null) return [];
  return [writeGapMs <= durationMs ? `write gap ${duration(writeGapMs)}` : 'no write gap seen'];
}

function requestsOf({ requests: { held, failed, longestHoldMs, measured } }: OutcomeEvent): string[] {
  if (measured === false) return [];
  const hold =
    held === 0 ? 'no request held' : `${plural(held, 'request')} held for at most ${duration(longestHoldMs)}`;
  return [hold, `${failed} failed`];
}
