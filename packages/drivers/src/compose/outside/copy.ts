// Mirrors a project's outside places into a copy of its data. Runs in the copier, in each of its passes.
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  dropIndex,
  entryOfPlace,
  type MirrorEntry,
  mirror,
  OUTSIDE,
  type PassOrders,
  rawPath,
  readIndex,
  removeEntry,
  writeIndex,
} from '@idunn/stores/exact';
import { isAsCopied } from '../data/compare.ts';
import { type CopiedPlace, type MirrorPaths } from '../data/orders.ts';

type PassSetting = Pick<PassOrders, 'beganMs' | 'mapped' | 'checksCopy' | 'mayBeLinked' | 'onChunk' | 'onWritten'>;
type PassSums = { changes: number; entries: number; bytes: number; flaws: string[] };

export class OutsideCopy {
  readonly #directory: string;
  readonly #index: string | null;
  readonly #places: readonly CopiedPlace[];
  /** The result of the last pass, by entry. */
  readonly #known: Map<string, MirrorEntry>;
  /** Whether the copy may have content that was never synced. */
  readonly isUnsynced: boolean;

  constructor({ to, index }: MirrorPaths, places: readonly CopiedPlace[]) {
    this.#directory = join(to, OUTSIDE);
    this.#index = index && `${index}.${OUTSIDE}`;
    this.#places = places;
    const saved = this.#index === null ? undefined : readIndex(this.#index, this.#directory);
    this.#known = saved?.top.children ?? new Map();
    this.isUnsynced = places.length > 0 && saved?.isDurable !== true;
  }

  /** Call it before the first pass. After a crash there is then no index, and every file is compared. */
  async begin(): Promise<void> {
    if (this.#index !== null && existsSync(this.#index)) await dropIndex(this.#index);
  }

  async pass({ onWritten, ...setting }: PassSetting): Promise<PassSums> {
    const sums: PassSums = { changes: 0, entries: 0, bytes: 0, flaws: [] };
    const present = this.#present();
    const had = existsSync(this.#directory) ? readdirSync(this.#directory) : [];
    for (const entry of had.filter((one) => !present.has(one))) {
      this.#known.delete(entry);
      await removeEntry(Buffer.from(join(this.#directory, entry)));
      sums.changes += 1;
    }
    if (present.size === 0) await removeEntry(Buffer.from(this.#directory));
    else mkdirSync(this.#directory, { recursive: true, mode: 0o700 });

    for (const [entry, { name, source }] of present) {
      const written = (path: string): void => onWritten?.(rawPath(`/${OUTSIDE}/${entry}`) + path);
      const orders = { ...setting, from: source, to: join(this.#directory, entry), onWritten: written };
      const { top, changes, entries, bytes, flaws } = await mirror(orders, this.#known.get(entry));
      this.#known.set(entry, top);
      sums.changes += changes;
      sums.entries += entries + 1;
      sums.bytes += bytes;
      sums.flaws.push(...flaws.map((flaw) => `${name}/${flaw}`));
    }
    if (sums.changes > 0) for (const path of ['', `/${OUTSIDE}`]) onWritten?.(path);
    return sums;
  }

  /** Call it after the last pass, and after the sync if `isDurable`. */
  async end(isDurable: boolean): Promise<void> {
    if (this.#index === null || !existsSync(this.#directory)) return;
    const top = { original: '', isSettled: false, copy: '', children: this.#known };
    await writeIndex(this.#index, this.#directory, { top, isDurable });
  }

  /** Whether every place is certainly unchanged since the last pass. */
  isCurrent(mapped: ReadonlySet<number>): boolean {
    return [...this.#present()].every(([entry, { source }]) => {
      const [paths, top] = [{ from: source, to: join(this.#directory, entry), index: null }, this.#known.get(entry)];
      return top !== undefined && isAsCopied(paths, top, mapped);
    });
  }

  /** The places that exist, by entry. */
  #present(): ReadonlyMap<string, CopiedPlace> {
    return new Map(this.#places.filter(({ source }) => existsSync(source)).map((one) => [entryOfPlace(one.name), one]));
  }
}
