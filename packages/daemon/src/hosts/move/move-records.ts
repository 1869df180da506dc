import type { RecordStore } from '@idunn/kernel';
import { RecordCache } from '../../apps/previews/record-cache.ts';
import { FIRST_MOVE_KIND, FIRST_SCHEMA, MOVE_KIND, moveSchema, type ServiceMoveRecord } from './record.ts';

type Cache = RecordCache<ServiceMoveRecord>;

/**
 * Each app's latest move. `6cc5d56c` refuses a record with a step that it does not know, so this version writes its
 * moves under a kind of their own. A move that an earlier version began stays under the first kind.
 */
export class MoveRecords {
  readonly #first: Cache;
  readonly #current: Cache;

  private constructor(first: Cache, current: Cache) {
    [this.#first, this.#current] = [first, current];
  }

  static async open(store: RecordStore): Promise<MoveRecords> {
    const first = await RecordCache.open(store, FIRST_MOVE_KIND, moveSchema);
    return new MoveRecords(first, await RecordCache.open(store, MOVE_KIND, moveSchema));
  }

  /** `begin` deletes an app's record of the first kind, so any such record is the later one. */
  get(service: string): ServiceMoveRecord | undefined {
    return this.#first.get(service) ?? this.#current.get(service);
  }

  all(): ServiceMoveRecord[] {
    return [...this.#first.all(), ...this.#current.all().filter(({ service }) => !this.#first.get(service))];
  }

  async begin(move: ServiceMoveRecord): Promise<void> {
    await this.#current.update(move.service, () => move);
    await this.#first.update(move.service, () => undefined);
  }

  /** `change` gets the newest record. */
  update<Next extends ServiceMoveRecord | undefined>(
    service: string,
    change: (now: ServiceMoveRecord | undefined) => Next,
  ): Promise<Next> {
    return (this.get(service)?.schema === FIRST_SCHEMA ? this.#first : this.#current).update(service, change);
  }
}
