/**
 * Lets concurrent callers share one expensive read. A caller never joins a read that began before its call, so its
 * result is never stale.
 */
export function sharedRead<T>(read: () => Promise<T>): () => Promise<T> {
  let running: Promise<T> | null = null;
  let next: Promise<T> | null = null;
  const begin = (): Promise<T> => {
    running = read().finally(() => {
      running = null;
    });
    return running;
  };
  const after = async (earlier: Promise<T>): Promise<T> => {
    await Promise.allSettled([earlier]);
    next = null;
    return begin();
  };
  return () => {
    if (running === null) return begin();
    next ??= after(running);
    return next;
  };
}
