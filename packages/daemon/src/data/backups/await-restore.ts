import { type EngineApi, isBeingRestored } from '@idunn/authority';
import type { DaemonContext } from '../../core/context.ts';
import { readDataRecords } from '../../core/records.ts';

/** Scheduled backups run one after another, so a restore that hangs must not hold up those of other services. */
const WAIT_LIMIT_MS = 600_000;

/** Waits until a running restore has ended or is stuck. Only then is it known which data a backup would copy. */
export async function awaitRestore(
  { store, machine }: DaemonContext,
  engine: Pick<EngineApi, 'subscribe' | 'incidents'>,
  target: string,
  signal: AbortSignal,
): Promise<void> {
  const isRestoring = async (): Promise<boolean> => {
    const records = await readDataRecords(store, target);
    return records !== null && isBeingRestored(records);
  };
  if (!(await isRestoring())) return;
  const isStuck = (): boolean =>
    engine.incidents().some(({ subject, code }) => subject === target && code === 'restore-unfinished');
  const finished = Promise.withResolvers<void>();
  const end = (): void => finished.resolve();
  const look = (): void =>
    void isRestoring().then((restoring) => (!restoring || isStuck() || signal.aborted) && end(), end);
  using cleanup = new DisposableStack();
  cleanup.defer(engine.subscribe((event) => event.target === target && look()));
  cleanup.defer(machine.timers.after(WAIT_LIMIT_MS, end));
  signal.addEventListener('abort', end);
  cleanup.defer(() => signal.removeEventListener('abort', end));
  look();
  await finished.promise;
}
