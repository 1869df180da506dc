import type { PossibleLoss } from '@idunn/client';
import { ago, dateTimeOf, duration } from './format.ts';
import { printable } from './print.ts';
import type { Style } from './style.ts';

export function lossLine({ kind, since, reason, round }: PossibleLoss, nowMs: number, style: Style): string {
  if (since === null) return `could be lost: ${style.note(kind)} (${printable(reason ?? '')})`;
  const line = `could be lost: what was written since ${dateTimeOf(since)} (${ago(since, nowMs)})`;
  if (round === undefined) return line;
  const freeze = round.frozenMs > 0 ? `, with a freeze of ${duration(round.frozenMs)}` : '';
  return `${line}; copied every ${Math.round(round.everyMs / 1_000)} s${freeze}`;
}
