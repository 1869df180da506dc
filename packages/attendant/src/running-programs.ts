// The programs that the rehearser has started, so that it can watch whether they keep running.
import type { ChildProcess } from 'node:child_process';
import { type WatchedEnd, type WatchedRun, watchExits } from '@idunn/kernel/helper';
import { z } from 'zod';
import { descendants } from './descendants.ts';

export const processOrders = z.strictObject({
  leastMs: z.int(),
  suspects: z.record(z.string(), z.int()).optional(),
});

interface Started {
  readonly child: ChildProcess;
  readonly isWorker: boolean;
  readonly start: () => ChildProcess;
  readonly run: () => WatchedRun;
}

export class RunningPrograms {
  readonly #byName = new Map<string, Started>();
  readonly #nowMs: () => number;
  readonly #pause: (ms: number) => Promise<unknown>;

  constructor(nowMs: () => number, pause: (ms: number) => Promise<unknown>) {
    this.#pause = pause;
    this.#nowMs = nowMs;
  }

  /** Starts a program, which takes the place of an earlier one of that name. A worker has no address to probe. */
  start(name: string, isWorker: boolean, start: () => ChildProcess): ChildProcess {
    const [child, startedMs] = [start(), this.#nowMs()];
    let ended: WatchedRun | null = null;
    child.on('exit', (code, signal) => {
      const exit = code === null ? `was ended by ${signal}` : `exited with code ${code}`;
      ended = { ranMs: this.#nowMs() - startedMs, exit };
    });
    const run = (): WatchedRun => ended ?? { ranMs: this.#nowMs() - startedMs, exit: null };
    this.#byName.set(name, { child, isWorker, start, run });
    return child;
  }

  /** `hasFailedRequest`: a request may have brought the main program down, which is then judged by its pages. */
  watch(
    { leastMs, suspects }: z.infer<typeof processOrders>,
    hasFailedRequest: boolean,
  ): Promise<readonly WatchedEnd[]> {
    const watched = [...this.#byName].filter(([name, { isWorker }]) =>
      suspects ? Object.hasOwn(suspects, name) : isWorker || !hasFailedRequest,
    );
    const programs = watched.map(([name, first]) => {
      const current = (): Started => this.#byName.get(name) ?? first;
      return {
        name,
        leastMs: suspects?.[name] ?? (first.isWorker ? leastMs : 0),
        awaitsIdle: first.isWorker,
        look: async () => current().run(),
        pids: () => [current().child.pid ?? []].flat().flatMap((pid) => [pid, ...descendants(pid)]),
        restart: async () => {
          if (suspects === undefined) this.start(name, first.isWorker, first.start).on('error', () => {});
          return suspects === undefined;
        },
      };
    });
    return watchExits(programs, { pause: (ms) => this.#pause(ms).then(() => true) });
  }
}
