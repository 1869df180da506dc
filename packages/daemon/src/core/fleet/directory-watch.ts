import { watchDirectories } from '@idunn/authority';
import type { DaemonContext } from '../context.ts';

/** A check waits until no file has changed for this long, so it sees related changes together. */
const SETTLE_MS = 200;
/** Finds changes that no watch reports, such as that of a linked file. */
const SWEEP_MS = 60_000;

export interface DirectoryWatch {
  checkNow(): void;
  stop(): Promise<void>;
}

/** Runs `check` after the directories have changed, and once a minute. Two checks never overlap. */
export function directoryWatch(
  context: Pick<DaemonContext, 'machine' | 'log'>,
  { part, directories }: { readonly part: string; readonly directories: readonly string[] },
  check: () => Promise<void>,
): DirectoryWatch {
  const watching = watchDirectories(
    () => directories,
    () => checkIn(SETTLE_MS),
  );
  let checking = Promise.resolve();
  let cancelTimer = (): void => {};
  let isStopped = false;
  function checkIn(delayMs: number): void {
    cancelTimer();
    if (isStopped) return;
    cancelTimer = context.machine.timers.after(delayMs, () => {
      checkIn(SWEEP_MS);
      checking = checking
        .then(() => watching.refresh())
        .then(check)
        .catch((fault: unknown) => context.log.warn({ part }, String(fault)));
    });
  }
  return {
    checkNow: () => checkIn(0),
    async stop() {
      isStopped = true;
      cancelTimer();
      watching.close();
      await checking;
    },
  };
}
