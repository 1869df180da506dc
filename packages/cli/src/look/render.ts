import type { LookAddress, OutcomeEvent, TargetStatus, WaitingStatus } from '@idunn/client';
import { acceptFlags } from '@idunn/kernel';
import type { Context } from '../context.ts';
import { ago } from '../render/format.ts';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';

const commitOf = (revision: string | null): string => (revision ?? '').slice(0, 7);

/** The last line of a deployment that has ended for a look. `null` for any other. */
export const waitsHeadline = (event: OutcomeEvent, style: Style, request: string | undefined): string | null =>
  request === 'up' && event.outcome === 'done'
    ? `${style.good(signsOf(style).yes)} ${style.bold(event.target)} at ${commitOf(event.revision)} waits for your ` +
      'look. Visitors stay on the live version.'
    : null;

/** `stoppedBy` is repeated here, because the rehearsal may have run in another command, or unattended. */
export function addressLines(
  { url, websites, warnings }: LookAddress,
  { stoppedBy }: WaitingStatus,
  style: Style,
): string[] {
  const finding = stoppedBy === undefined ? [] : [`The rehearsal would have stopped it: ${stoppedBy}`];
  const several = websites.flatMap((website) => [`  ${style.bold(website.url)}`, `    for ${printable(website.live)}`]);
  return [
    '',
    ...(websites.length > 1 ? several : [`  ${style.bold(url)}`]),
    '',
    'Log in as usual, and try what you like. The copy reaches nothing real, and nothing that you do there is kept.',
    ...[...warnings, ...finding].map((warning) => `${style.note('warning:')} ${printable(warning)}`),
  ];
}

const overruling = ({ needs, stoppedBy }: WaitingStatus): string =>
  needs ? ` ${acceptFlags(needs)}` : stoppedBy === undefined ? '' : ' --deploy-anyway';

export function waitingAdvice({ server }: Pick<Context, 'server'>, target: string, waiting: WaitingStatus): string[] {
  const up = `${server?.idunn ?? 'idunn'} up ${target}`;
  // A newer version may wait by the time that the user decides.
  const ref = `--ref ${commitOf(waiting.revision)}`;
  return [
    `${target} at ${commitOf(waiting.revision)} still waits, and the live version stays as it is.`,
    `  look again:  ${up} --look`,
    `  go live:     ${up} --go-live ${ref}${overruling(waiting)}`,
    `  discard it:  ${up} --discard ${ref}`,
  ];
}

/** For `idunn status`. */
export function waitingLines({ target, waiting }: TargetStatus, nowMs: number, style: Style): string[] {
  if (waiting === undefined) return [];
  const { revision, commitSubject, reason = commitSubject, since, stoppedBy, needs, copy } = waiting;
  const label = style.note(needs ? 'waits for consent:' : 'waits for a look:');
  const what = [commitOf(revision), reason && `(${printable(reason)})`].filter(Boolean).join(' ');
  return [
    `${label} ${what}, prepared ${ago(since, nowMs)}${copy ? `; its copy is ${copy}` : ''}`,
    ...(stoppedBy === undefined
      ? []
      : [`  ${needs ? '' : 'The rehearsal would have stopped it: '}${printable(stoppedBy)}`]),
    `  Run idunn up ${target} with --look, --go-live${needs ? printable(overruling(waiting)) : ''} or --discard.`,
  ];
}
