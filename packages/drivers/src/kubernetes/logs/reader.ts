import { PassThrough } from 'node:stream';
import { pause } from '@idunn/kernel';
import { logPathIn } from '../../runtime/activations/log-names.ts';
import { notedSpans } from '../../runtime/activations/log-times.ts';
import { logReader } from '../../runtime/logs/log-reader.ts';
import type { LogName, LogReader, TimedLine } from '../../runtime/logs/port.ts';
import { labelOf, ROUTER } from '../names.ts';
import type { KubeObject } from '../objects.ts';
import { hasEnded } from '../pods/status.ts';
import type { ClusterContext } from '../sets/context.ts';
import type { SetDriver } from '../sets/driver.ts';
import { hasLog, type PodLogs } from './pod-logs.ts';

/** The pause before a log stream is reopened. A kubelet ends a stream when the container ends, or after some hours. */
const REOPEN_MS = 1_000;

const nameOf = (pod: KubeObject): LogName => ({
  activation: labelOf(pod, 'activation'),
  process: labelOf(pod, 'process'),
});

/** Reads the saved logs of stopped activations and the logs of pods as one. */
export function clusterLogReader(context: ClusterContext, driver: SetDriver): LogReader {
  const { cluster, options } = context;
  const files = logReader(options.roots.logs, driver);
  return {
    tail: (...asked) => files.tail(...asked),
    async list(target) {
      const saved = await files.list(target);
      const pods = cluster.pods(target).filter((pod) => labelOf(pod, 'process') !== ROUTER);
      // A creation time has only whole seconds. The end of that second sorts a pod after the logs that began in it.
      const begunMs = ({ activation }: LogName): number =>
        Math.min(
          notedSpans(logPathIn(options.roots.logs, target, activation))[0]?.fromMs ?? Number.MAX_SAFE_INTEGER,
          ...cluster.pods(target, activation).map(({ metadata }) => Date.parse(metadata.creationTimestamp) + 999),
        );
      const names = new Map(
        [...saved, ...pods.map(nameOf)].map((name) => [`${name.activation}@${name.process}`, name]),
      );
      return [...names.values()].sort((one, other) => begunMs(one) - begunMs(other));
    },
    async *read(target, asked, signal) {
      const sinceMs = options.clock.wallMs();
      const shown = new Map<string, string>();
      const logs: TimedLine[][] = [];
      for (const log of asked.logs) {
        const saved: TimedLine[] = [];
        for await (const line of files.read(target, { ...asked, logs: [log], follows: null }, signal)) {
          if (line !== 'end') saved.push(line);
        }
        const live = await driver.podLogs.read({ target, activation: log.activation }, log.process, asked);
        for (const { pod, stamp } of live) shown.set(pod, stamp);
        const lines = [...saved, ...live];
        logs.push(lines.slice(Math.max(0, lines.length - (asked.lines ?? lines.length))));
      }
      yield* logs.flat().sort((one, other) => one.toMs - other.toMs);
      yield 'end';
      const { follows } = asked;
      if (follows !== null) yield* follow(context, driver.podLogs, { target, follows, sinceMs, shown }, signal);
    },
  };
}

interface Following {
  readonly target: string;
  readonly follows: (log: LogName) => boolean;
  readonly sinceMs: number;
  /** The timestamp of the last line that was shown of each pod. */
  readonly shown: ReadonlyMap<string, string>;
}

/** Yields the new lines of the chosen pods, also of future ones. A slow reader slows the streams. */
async function* follow(
  { cluster, options }: ClusterContext,
  logs: PodLogs,
  { target, follows, sinceMs, shown }: Following,
  asked: AbortSignal,
): AsyncGenerator<TimedLine> {
  const left = new AbortController();
  const signal = AbortSignal.any([asked, left.signal]);
  const merged = new PassThrough({ objectMode: true, signal });
  const followed = new Set<string>();

  async function copy({ metadata: { name, uid } }: KubeObject): Promise<void> {
    for (let last = shown.get(uid) ?? ''; !signal.aborted; await pause(options.timers, REOPEN_MS, signal)) {
      try {
        const pod = cluster.cached('pods').get(name);
        if (pod?.metadata.uid !== uid) return;
        // `sinceTime` counts whole seconds, so a stream begins with lines that were shown already.
        const [after, fromMs] = [last, last === '' ? sinceMs : Date.parse(last)];
        const query = { follow: 'true', sinceTime: new Date(fromMs).toISOString() };
        for await (const lines of logs.stream(pod, query, signal)) {
          const fresh = lines.filter(({ stamp, toMs }) => stamp > after && toMs >= fromMs);
          last = fresh.at(-1)?.stamp ?? last;
          await new Promise((resolve) => merged.write(fresh, resolve));
        }
        if (hasEnded(pod)) return;
      } catch {
        // The API server or the node is away. The next stream continues after the last line.
      }
    }
  }

  async function discover(): Promise<void> {
    const fresh = () =>
      (cluster.isAttached ? cluster.pods(target) : []).filter(
        (pod) => !followed.has(pod.metadata.uid) && hasLog(pod) && follows(nameOf(pod)),
      );
    while (!signal.aborted) {
      for (const pod of fresh()) {
        followed.add(pod.metadata.uid);
        void copy(pod);
      }
      await cluster.until(() => fresh().length > 0, Number.POSITIVE_INFINITY, signal);
    }
  }

  try {
    discover().catch((fault: unknown) => merged.destroy(fault as Error));
    for await (const lines of merged as AsyncIterable<TimedLine[]>) yield* lines;
  } catch (fault) {
    if (!asked.aborted) throw fault;
  } finally {
    left.abort();
  }
}
