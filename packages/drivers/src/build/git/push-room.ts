import { type Outcome, refusal, refused } from '@idunn/kernel';
import type { PushStore } from './push-store.ts';
import type { Push } from './pushes.ts';

interface Arrival {
  readonly target: string;
  ownBytes: number;
  /** Its own and those of every push beside it, which may have been kept since. */
  allBytes: number;
}

/** Holds the packs of each target to its limit, however many arrive at once. */
export class PushRoom {
  readonly #arrivals = new Set<Arrival>();

  /** Lends `keep` the bytes, which throw before the first one that has no room. */
  async lend<T>(
    { target, limitBytes }: Push,
    store: PushStore,
    bytes: AsyncIterable<Buffer>,
    keep: (bytes: AsyncIterable<Buffer>) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    const ofTarget = (): Arrival[] => [...this.#arrivals].filter((one) => one.target === target);
    const own = { target, ownBytes: 0, allBytes: ofTarget().reduce((sum, one) => sum + one.ownBytes, 0) };
    this.#arrivals.add(own);
    let keptBytes = 0;
    const full = new RangeError(`more than ${limitBytes} bytes`);
    async function* bounded(): AsyncGenerator<Buffer> {
      for await (const chunk of bytes) {
        if (keptBytes + own.allBytes + chunk.length > limitBytes) throw full;
        own.ownBytes += chunk.length;
        for (const one of ofTarget()) one.allBytes += chunk.length;
        yield chunk;
      }
    }
    try {
      keptBytes = await store.keptBytes();
      return await keep(bounded());
    } catch (error) {
      if (error !== full) throw error;
      const reason = `With this push, the pushed commits of ${target} would take more than ${limitBytes} bytes.`;
      const anew = `On the server, you may instead delete ${store.directory}: sealed releases do not need it.`;
      const remedy = `Raise source.push_max_bytes in the binding.${keptBytes === 0 ? '' : ` ${anew}`}`;
      return refused(refusal('pushes-too-large', reason, { remedy }));
    } finally {
      this.#arrivals.delete(own);
    }
  }
}
