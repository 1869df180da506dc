import { addAbortListener } from 'node:events';
import type { Environment } from '../edge/environment.ts';

const SIGNAL_DELAY_MS = 200;

/**
 * Whether Ctrl-C is why a connection over ssh broke. The terminal interrupts ssh too, and Node can report the closed
 * pipe before it delivers the signal.
 */
export async function endedByInterrupt(environment: Pick<Environment, 'after'>, stop: AbortSignal): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const listening = addAbortListener(stop, () => resolve(true));
  const cancel = environment.after(SIGNAL_DELAY_MS, () => resolve(false));
  const isInterrupted = await promise;
  cancel();
  listening[Symbol.dispose]();
  return isInterrupted;
}
