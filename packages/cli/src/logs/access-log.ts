import type { AccessLine } from '@idunn/client';
import { clientOf, openContext, refuse, withSuggestion } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { regionHomes } from '../region/homes.ts';
import { printJson, printLines } from '../render/print.ts';
import { endedByInterrupt } from './interrupt.ts';
import { brokenOffInRegion, type LogsOptions, logQuery, stoppedNote } from './logs.ts';

type Entry = Exclude<AccessLine, { schema: 'idunn.access-end/v1' }>;

/** `idunn logs TARGET --access`. The client matches `--grep`, so that a slow pattern cannot stall the daemon. */
export async function accessLog(environment: Environment, target: string, options: LogsOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, json, server } = opened.value;
  const { follow = false, grep } = options;
  const { query, lines } = logQuery(options, environment.nowMs());
  const print = (entry: Entry): void =>
    json ? printJson(environment, entry) : printLines(environment.out, [formatEntry(entry)]);

  const stop = new AbortController();
  const stopListening = follow ? environment.onInterrupt(() => stop.abort()) : () => {};
  try {
    const read = await clientOf(opened.value, options).readAccessLog(target, query, stop.signal);
    if (!read.ok) return refuse(environment, json, withSuggestion(read.refusal));
    // Until the end marker arrives, keep only the last `lines` matches. After it, print each match at once.
    let limit = lines;
    const tail: Entry[] = [];
    for await (const entry of read.value) {
      if (entry.schema === 'idunn.access-end/v1') {
        limit = null;
        for (const kept of tail) print(kept);
        if (entry.stoppedAt) printLines(environment.err, [stoppedNote(entry.stoppedAt)]);
      } else if (grep?.test(formatEntry(entry)) === false) continue;
      else if (limit === null) print(entry);
      else if (tail.push(entry) > limit) tail.shift();
    }
    return EXIT.done;
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ECONNRESET')) throw error;
    const down = server?.whyDown();
    if (down && (await endedByInterrupt(environment, stop.signal))) return EXIT.done;
    if (!down && (await regionHomes(client)).has(target)) return refuse(environment, json, brokenOffInRegion(target));
    const why = down ?? { code: 'daemon-unreachable', reason: 'the daemon broke off the log' };
    return refuse(environment, json, { ...why, remedy: 'Run the command again; the router goes on writing the log.' });
  } finally {
    stopListening();
  }
}

function formatEntry(entry: Entry): string {
  if (entry.schema === 'idunn.access-gap/v1') {
    return `${entry.at} (${entry.dropped} requests are missing: the disk of the log was too slow or full)`;
  }
  const { at, client, method, host, path, status, bytes, durationMs, website } = entry;
  const figures = [status, `${bytes}B`, `${durationMs.toFixed(1)}ms`];
  return [at, client || '-', method, host || '-', path, ...figures, ...(website ? [`website=${website}`] : [])].join(
    ' ',
  );
}
