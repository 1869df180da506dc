import type { WorkloadHandle } from '@idunn/authority';
import type { WorkloadDriver } from '../activations/driver.ts';
import type { AttendantDriver } from './driver.ts';

/** How many programs are registered with the attendant concurrently. */
const AT_ONCE = 8;

export interface Attending {
  /** Starts registering. Call it after all running programs have been found; until then they are queued. */
  begin(): void;
}

/**
 * Registers each watched program that does not use the SDK with the attendant, whether newly started or found after a
 * daemon restart. Unregisters a program when it dies.
 */
export function attendWatched(
  workload: Pick<WorkloadDriver<WorkloadHandle>, 'isAttended' | 'onWatch' | 'subscribe'>,
  attendant: Pick<AttendantDriver, 'open' | 'close'>,
  log: (text: string) => void,
): Attending {
  /** Keyed by activation, so that each is queued once. */
  const waiting = new Map<string, WorkloadHandle>();
  let begun = false;
  let handing = 0;

  async function attend(handle: WorkloadHandle): Promise<void> {
    if (!(await workload.isAttended(handle.activation))) return;
    const opened = await attendant.open(handle);
    // Only log: the attendant restarts and gets the list again. A transaction that waits for presence reports the
    // problem.
    if (!opened.ok) log(`${handle.activation} is not attended: ${opened.refusal.reason}`);
  }

  function next(): void {
    const first = waiting.entries().next();
    if (!begun || handing >= AT_ONCE || first.done === true) return;
    const [activation, handle] = first.value;
    waiting.delete(activation);
    handing += 1;
    void attend(handle)
      .catch((fault: unknown) => log(`${activation} is not attended: ${String(fault)}`))
      .finally(() => {
        handing -= 1;
        next();
      });
    next();
  }

  workload.onWatch((handle) => {
    waiting.set(handle.activation, handle);
    next();
  });
  workload.subscribe(({ kind, activation }) => {
    if (kind !== 'died') return;
    waiting.delete(activation);
    void attendant.close(activation);
  });
  return {
    begin() {
      begun = true;
      next();
    },
  };
}
