import { type Outcome, refusal, refused } from '@idunn/kernel';
import type { PushStore } from './push-store.ts';
import type { Push } from './pushes.ts';

interface Arrival {
  readonly target: string;
  ownBytes: number;
  /** The bytes of this push and of every concurrent one, which may have been stored since. */
  allBytes: number;
}

/** Enforces each target's size limit for packs, even across concurrent pushes. */
export class PushRoom {
  readonly #arrivals = new Set<Arrival>();

  /** Passes the bytes to `keep`. The stream throws before the first chunk that exceeds the limit. */
  async lend<T>(
    { target, limitBytes }: Push,
    store: PushStore,
    bytes: AsyncIterable<Uint8Array>,
    keep: (bytes: AsyncIterable<Uint8Array>) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    const ofTarget = (): Arrival[] => [...this.#arrivals].filter((one) => one.target === target);
    const own = { target, ownBytes: 0, allBytes: ofTarget().reduce((sum, one) => sum + one.ownBytes, 0) };
    this.#arrivals.add(own);
    let keptBytes = 0;
    const full = new RangeError(`more than ${limitBytes} bytes`);
    async function* bounded(): AsyncGenerator<Uint8Array> {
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
