import { all } from '../copies/attempt.ts';

const TRANSFERS_AT_ONCE = 4;

/** Transfers a few items at a time. After a failure it begins no more, and throws once the others have ended. */
export async function eachOf<T>(items: readonly T[], transfer: (item: T) => Promise<void>): Promise<void> {
  const waiting = items.toReversed();
  async function work(): Promise<void> {
    try {
      for (let item = waiting.pop(); item !== undefined; item = waiting.pop()) await transfer(item);
    } finally {
      waiting.length = 0;
    }
  }
  await all(Array.from({ length: TRANSFERS_AT_ONCE }, work));
}
