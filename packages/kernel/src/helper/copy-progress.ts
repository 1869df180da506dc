// Carries the progress of long copies to the caller that waits for them, past the layers in between.
import { AsyncLocalStorage } from 'node:async_hooks';

export type CopyListener = (note: { readonly step: string; readonly text: string }) => void;

const listeners = new AsyncLocalStorage<CopyListener>();

/** Tells `listener` of the copies that `work` makes. Copies that go on after its end are not reported. */
export async function withCopyProgress<T>(listener: CopyListener | undefined, work: () => Promise<T>): Promise<T> {
  if (listener === undefined) return work();
  let isRunning = true;
  try {
    return await listeners.run((note) => void (isRunning && listener(note)), work);
  } finally {
    isRunning = false;
  }
}

/** Who waits for the copies of the calling code, if anybody does. */
export const copyListener = (): CopyListener | undefined => listeners.getStore();
