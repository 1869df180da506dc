import type { DeepReadonly, ServiceMove, TargetStatus } from '@idunn/client';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';

type Move = DeepReadonly<ServiceMove>;

const indented = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`);

export function planLines(move: Move): string[] {
  const { service, services, from, to, visitors, notes, unforwarded = [] } = move;
  const parts = services.filter((name) => name !== service);
  const pause = move.sendsAhead
    ? `It serves on while it is built on ${to} and its data is sent. Then it pauses until it has started there.`
    : `It serves on while it is built on ${to}. Then it is down until its data is copied and it has started there.`;
  const requests = move.forwards
    ? `Requests wait in that time. ${from} then forwards them to ${to} for 48 hours.`
    : `Requests get 503 in that time. ${from} does not forward them, so they fail there afterwards.`;
  const lines = [
    pause,
    ...(visitors.length === 0 ? [] : [requests, ...unforwarded, 'Once the move has ended:', ...indented(visitors)]),
    ...(notes.length === 0 ? [] : ['Only the data that a backup holds moves.', ...notes]),
  ];
  const withParts = parts.length === 0 ? '' : `, with ${parts.join(', ')}`;
  return [`${service} moves from ${from} to ${to}${withParts}.`, ...indented(lines)];
}

const forwardingLines = ({ from, to }: NonNullable<Move['forwarding']>): string[] =>
  from.map(
    ({ machine, until }) =>
      `${machine} forwards its requests to ${to} until ${until.slice(0, 16).replace('T', ' ')} UTC.`,
  );

function requestLines({ service, forwarding, unforwarded = [], visitors }: Move): string[] {
  if (forwarding === undefined) return [...unforwarded, ...visitors];
  const early = `To end the forwarding earlier: idunn move ${service} --stop-forwarding`;
  return [...forwardingLines(forwarding), ...unforwarded, ...visitors, early];
}

export function resultLines(move: Move): string[] {
  const { service, from, to, state, notes } = move;
  switch (state) {
    case 'unchanged':
      return [`${service} is on ${to} already.`];
    case 'moved':
      return [`${service} now runs on ${to}.`, ...indented([...requestLines(move), ...notes])];
    case 'returned':
      return [`${service} did not move, and runs on ${from}.`, ...notes];
    case 'stuck':
      return [`${service} did not move, and may be down: idunn status ${service}`];
    default:
      return [`The move goes on; idunn status ${service} shows it.`];
  }
}

export function moveStatusLines({ move, target }: TargetStatus, style: Style): string[] {
  if (move === undefined || move.service !== target) return [];
  const { state, from, to, steps, detail } = move;
  const what = state === 'moving' ? `moving from ${from} to ${to}` : `the move to ${to} failed; going back to ${from}`;
  return [`${style.note(what)}: ${steps.at(-1)}${detail === null ? '' : ` (${printable(detail)})`}`];
}

export const forwardingStatusLines = ({ forwarding }: TargetStatus, style: Style): string[] =>
  forwarding === undefined
    ? []
    : [...forwardingLines(forwarding).map((line) => style.note(line)), ...forwarding.visitors.map(printable)];
