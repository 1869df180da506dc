import type { LogReader, LogRequest, TimedLine } from '@idunn/drivers';
import type { Ids } from '@idunn/kernel';
import type { RemotePorts } from '@idunn/machine';

/** Reads the logs of an agent's machine. */
export const remoteLogs = (remote: RemotePorts, ids: Ids): LogReader => ({
  tail: (...asked) => remote.workload.logTail(...asked),
  list: (target) => remote.upkeep.logs(target),
  read: (target, asked, signal) => pages(remote, target, ids.fresh('log'), asked, signal),
});

/** Requests the next page only after the current one is consumed, so a slow reader fills no queue. */
async function* pages(
  { upkeep }: RemotePorts,
  target: string,
  id: string,
  { logs, lines, sinceMs, follows }: LogRequest,
  signal: AbortSignal,
): AsyncGenerator<TimedLine | 'end'> {
  const reading = { id, logs, lines, sinceMs, follows: follows !== null };
  for (let number = 0; !signal.aborted; number += 1) {
    const page = await upkeep.logPage(target, reading, number, signal);
    if (!page.ok) throw new Error(page.refusal.reason);
    yield* page.value.lines.filter((line) => line === 'end' || follows === null || follows(line));
    if (page.value.isLast) return;
  }
}
