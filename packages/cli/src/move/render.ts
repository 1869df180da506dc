import type { DeepReadonly, ServiceMove, TargetStatus } from '@idunn/client';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';

type Move = DeepReadonly<ServiceMove>;

export function planLines({ service, services, from, to, visitors, notes }: Move): string[] {
  const parts = services.filter((name) => name !== service);
  const noForwarding = `${from} does not forward them, so they fail there afterwards.`;
  const downtimeWarning = `Requests get 503 in that time. ${noForwarding}`;
  const lines = [
    `It serves on while it is built on ${to}. Then it is down until its data is copied and it has started there.`,
    ...(visitors.length === 0 ? [] : [downtimeWarning, ...visitors]),
    ...(notes.length === 0 ? [] : ['Only the data that a backup holds moves.', ...notes]),
  ];
  const withParts = parts.length === 0 ? '' : `, with ${parts.join(', ')}`;
  return [`${service} moves from ${from} to ${to}${withParts}.`, ...lines.map((line) => `  ${line}`)];
}

export function resultLines({ service, from, to, state, visitors, notes }: Move): string[] {
  switch (state) {
    case 'unchanged':
      return [`${service} is on ${to} already.`];
    case 'moved':
      return [`${service} now runs on ${to}.`, ...[...visitors, ...notes].map((line) => `  ${line}`)];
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
