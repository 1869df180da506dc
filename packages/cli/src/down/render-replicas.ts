import type { CommandRequest, OutcomeEvent, TargetStatus } from '@idunn/client';
import { subcodeOf } from '@idunn/kernel/messages';
import { duration, plural, short } from '../render/format.ts';
import { type Style, signsOf } from '../render/style.ts';

/**
 * The headline of `idunn scale`, and of a command that stopped between two replicas. `null` if the usual sentence fits.
 */
export function replicasHeadline(
  { outcome, target, durationMs, refusal }: OutcomeEvent,
  style: Style,
  request?: CommandRequest['kind'],
): string | null {
  const [signs, name, took] = [signsOf(style), style.bold(target), duration(durationMs)];
  if (
    refusal?.code === 'replica-failed' ||
    (outcome === 'cancelled' && refusal !== null && subcodeOf(refusal) === 'cancelled-in-scaling')
  ) {
    return `${style.bad(`${signs.no} ${outcome}:`)} ${name} serves, but not every replica has followed (${took}).`;
  }
  if (request !== 'scale' || refusal !== null) return null;
  const start = `${style.good(`${signs.yes} ${outcome}:`)} ${name}`;
  return outcome === 'done' ? `${start} is scaled after ${took}.` : `${start} has these replicas already.`;
}

/** How many replicas serve, and what each one runs. */
export function replicaLines({ replicas, admitted: first }: TargetStatus, style: Style): string[] {
  if (replicas === undefined || first === null) return [];
  const { wanted, bound, each } = replicas;
  const serving = each.filter(({ state }) => state === 'serving').length;
  const scaledNote = wanted === bound ? '' : `, by idunn scale; the binding says ${bound}`;
  const lines = each.map(({ replica, state, admitted, phase, continuity: { streak } }) => {
    const facts = [
      state === 'serving' ? state : style.note(state),
      ...(admitted === null ? [] : [`revision ${short(admitted.revision)}`]),
      ...(admitted === null || admitted.release === first.release
        ? []
        : [style.note('another release than replica 1')]),
      ...(admitted?.processes ?? []).map(({ pid }) => `pid ${pid}`),
      ...(admitted?.companions ?? []).flatMap((one) => (one.state === 'running' ? [] : [`${one.name} ${one.state}`])),
      ...(phase === null || phase === 'scaling' ? [] : [`in ${phase}`]),
      ...(streak === 0 ? [] : [`${plural(streak, 'failure')} in a row`]),
    ];
    return `replica ${replica} ${facts.join(', ')}`;
  });
  return [`scale   ${serving} of ${plural(wanted, 'replica')} serving${scaledNote}`, ...lines];
}
