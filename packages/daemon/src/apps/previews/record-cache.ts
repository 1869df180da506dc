import { recordsOf } from '@idunn/authority';
import { type RecordKind, type RecordStore, StoreFault, Turns } from '@idunn/kernel';
import type { z } from 'zod';

/** All records of one kind, in memory. A change is durable before anybody can read it. */
export class RecordCache<T extends object> {
  readonly #store: Pick<RecordStore, 'commit'>;
  readonly #kind: RecordKind;
  readonly #records: Map<string, T>;
  readonly #turns = new Turns();

  private constructor(store: Pick<RecordStore, 'commit'>, kind: RecordKind, records: Map<string, T>) {
    [this.#store, this.#kind, this.#records] = [store, kind, records];
  }

  static async open<T extends object>(
    store: RecordStore,
    kind: RecordKind,
    schema: z.ZodType<T>,
  ): Promise<RecordCache<T>> {
    const stored = await recordsOf(store, kind, null);
    return new RecordCache(store, kind, new Map(stored.map(({ key, value }) => [key.id, schema.parse(value)])));
  }

  get(id: string): T | undefined {
    return this.#records.get(id);
  }

  all(): T[] {
    return [...this.#records.values()];
  }

  /** `change` gets the newest record. It returns `undefined` to delete it. */
  update<Next extends T | undefined>(id: string, change: (now: T | undefined) => Next): Promise<Next> {
    return this.#turns.take(id, async () => {
      const next = change(this.get(id));
      if (next === this.get(id)) return next;
      const key = { space: this.#kind.space, kind: this.#kind.kind, id };
      const { kind } = await this.#store.commit({ mutations: [{ key, expect: 'any', next: (next ?? null) as never }] });
      if (kind !== 'committed') throw new StoreFault('store-write-failed', `The record of ${id}: ${kind}.`);
      if (next === undefined) this.#records.delete(id);
      else this.#records.set(id, next);
      return next;
    });
  }
}
