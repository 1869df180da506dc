/**
 * Runs `act` on every item, at most `width` at once. After a failure it starts no more, and throws once the running
 * ones have finished.
 */
export async function sideBySide<T>(
  items: Iterable<T> | AsyncIterable<T>,
  width: number,
  act: (item: T) => Promise<void>,
): Promise<void> {
  const queue = (async function* () {
    yield* items;
  })();
  const work = async (): Promise<void> => {
    for await (const item of queue) await act(item);
  };
  const ended = await Promise.allSettled(Array.from({ length: width }, work));
  const failed = ended.find((one) => one.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}
