import type { Judged, Violation } from './types.ts';

/** I12: every acknowledged write was made exactly once, and no request stays unanswered while a process may write. */
export function nothingLost({ world, clients }: Judged): readonly Violation[] {
  const targetOf = (activation: string): string => world.processes.get(activation)?.activation.target ?? '';
  const writeCounts = new Map<string, number>();
  for (const { request, activation } of world.ledger.of('write')) {
    // Request 0 stands for a background write, which no client waits for.
    if (request === 0) continue;
    const key = `${targetOf(activation)} ${request}`;
    writeCounts.set(key, (writeCounts.get(key) ?? 0) + 1);
  }

  const violations: Violation[] = [];
  for (const { atMs, request, activation } of world.ledger.of('acked')) {
    const times = writeCounts.get(`${targetOf(activation)} ${request}`) ?? 0;
    if (times !== 1)
      violations.push({ of: 'I12', atMs, detail: `request ${request} was acknowledged and written ${times} times` });
  }

  for (const [target, { unanswered }] of clients) {
    const holder = world.named(target);
    const writer = holder === null ? undefined : world.processes.get(holder.activation);
    const isRouted = world.route(target)?.members[0]?.activation === holder?.activation;
    if (writer?.alive === true && writer.writing && isRouted && unanswered.size > 0) {
      violations.push({
        of: 'I12',
        atMs: world.time.nowMs,
        detail: `${unanswered.size} requests of ${target} were never answered`,
      });
    }
  }
  return violations;
}
