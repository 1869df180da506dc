import type { TargetStatus } from '@idunn/client';
import { podsText } from '@idunn/client/words';
import { plural } from '../render/format.ts';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';

/** The pods of a target in a cluster. With `trouble`, only those that are not ready. */
export function podLines({ pods }: TargetStatus, style: Style, shown: 'all' | 'trouble'): string[] {
  if (pods === undefined) return [];
  const lines = pods.each.flatMap(({ name, node, ready, restarts, reason }) => {
    if (ready && shown === 'trouble') return [];
    const facts = [
      node === null ? name : `${name} on ${node}`,
      ...(restarts === 0 ? [] : [plural(restarts, 'restart')]),
      ready ? 'ready' : style.note('not ready'),
    ];
    return `pod     ${facts.join(', ')}${reason === null ? '' : `: ${printable(reason)}`}`;
  });
  const why = pods.reason === null ? '' : `: ${printable(pods.reason)}`;
  return shown === 'all' || pods.ready < pods.wanted ? [`pods    ${podsText(pods)}${why}`, ...lines] : lines;
}
