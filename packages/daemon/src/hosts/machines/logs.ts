import type { LogName, LogReader, LogRequest, TimedLine, Whose } from '@idunn/drivers';
import type { Ids } from '@idunn/kernel';
import type { RemotePorts } from '@idunn/machine';

/** Reads the logs of an agent's machine. Only the daemon's records say which replica wrote a log. */
export const remoteLogs = (remote: RemotePorts, ids: Ids, whose: Whose): LogReader => ({
  tail: (...asked) => remote.workload.logTail(...asked),
  list: async (target) => Promise.all((await remote.upkeep.logs(target)).map((log) => whose(target, log))),
  read: (target, asked, signal) => pages(remote, whose, target, ids.fresh('log'), asked, signal),
});

/** Requests the next page only after the current one is consumed, so a slow reader fills no queue. */
async function* pages(
  { upkeep }: RemotePorts,
  whose: Whose,
  target: string,
  id: string,
  { logs, lines, sinceMs, follows }: LogRequest,
  signal: AbortSignal,
): AsyncGenerator<TimedLine | 'end'> {
  const names = logs.map(({ activation, process }) => ({ activation, process }));
  const reading = { id, logs: names, lines, sinceMs, follows: follows !== null };
  for (let number = 0; !signal.aborted; number += 1) {
    const page = await upkeep.logPage(target, reading, number, signal);
    if (!page.ok) throw new Error(page.refusal.reason);
    const writers = new Map<string, LogName>();
    for (const line of page.value.lines) {
      if (line === 'end') {
        yield line;
        continue;
      }
      const writer = writers.get(line.activation) ?? (await whose(target, line));
      writers.set(line.activation, writer);
      const named = { ...writer, ...line };
      if (follows === null || follows(named)) yield named;
    }
    if (page.value.isLast) return;
  }
}
