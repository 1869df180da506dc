import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeTree } from '@idunn/kernel/ownership';
import { mirror } from '../../mirror.ts';
import type { MirrorEntry } from '../../mirror-index.ts';
import { apply } from '../apply.ts';
import { BlockCatalog } from '../catalog.ts';
import { cut } from '../cut.ts';
import { newKey, readHeader } from '../format.ts';
import { type ApplyOrders, type CutOrders, inboxIn, listFileName, packFileName, treeIn } from '../orders.ts';

/** A sender with live data and its snapshot, a store, and receivers. All work runs in this process. */
export class ChangesPair {
  readonly home = fs.mkdtempSync(join(tmpdir(), 'changes-'));
  readonly live = join(this.home, 'live');
  readonly snapshot = join(this.home, 'snapshot');
  readonly store = new Map<string, Buffer>();
  keys = [newKey()];
  work = join(this.home, 'sender');
  series = 1;
  stored: number | null = null;
  sentBytes = 0;
  #index: MirrorEntry | undefined;

  constructor() {
    fs.mkdirSync(this.work);
  }

  remove = (): Promise<void> => removeTree(this.home);

  /** Updates the snapshot, and returns the file with its notes. */
  async mirror(mayBeLinked = true): Promise<string> {
    const writtenIn = join(this.home, 'written');
    fs.rmSync(writtenIn, { force: true });
    const how = { beganMs: 0, mapped: new Set<number>(), checksCopy: false, mayBeLinked, onChunk() {} };
    this.#index = (await mirror({ from: this.live, to: this.snapshot, writtenIn, ...how }, this.#index)).top;
    return writtenIn;
  }

  /** As after a reboot, or a pass that was interrupted. */
  dropIndex(): void {
    this.#index = undefined;
  }

  cut(orders: Partial<CutOrders> = {}) {
    using catalog = new BlockCatalog(this.work);
    const { work, keys, series, stored } = this;
    return cut(catalog, { work, keys, series, stored, tree: { path: this.snapshot, takenMs: 1 }, ...orders }, () => {});
  }

  /** One call, whose files arrive in the store. */
  step(orders: Partial<CutOrders> = {}) {
    const answer = this.cut(orders);
    for (const { kind, name, path, bytes } of answer.files) {
      this.store.set(kind === 'list' ? `${this.series}:${name}` : name, fs.readFileSync(path));
      this.sentBytes += bytes;
      fs.rmSync(path);
    }
    this.stored = answer.position;
    return answer;
  }

  /** Stores the live data, and returns how many bytes that took. */
  async round(orders: Partial<CutOrders> = {}): Promise<number> {
    const [before, tree] = [this.sentBytes, { path: this.snapshot, takenMs: 1, writtenIn: await this.mirror() }];
    while (!this.step({ tree, ...orders }).isWhole);
    return this.sentBytes - before;
  }

  list(position: number): Buffer {
    return this.#stored(`${this.series}:${position}`);
  }

  async apply(name: string, files: Record<string, Buffer>, orders: Partial<ApplyOrders> = {}) {
    const work = join(this.home, name);
    fs.mkdirSync(inboxIn(work), { recursive: true });
    for (const [fileName, bytes] of Object.entries(files)) fs.writeFileSync(join(inboxIn(work), fileName), bytes);
    using catalog = new BlockCatalog(work);
    return await apply(catalog, { work, keys: this.keys, ...orders }, () => {});
  }

  /** Brings a receiver to a list, one pack for each call. With `packsLimit`, it stops early. */
  async receive(name: string, position = this.stored ?? 0, orders: Partial<ApplyOrders> = {}, packsLimit = Infinity) {
    const { at, baseId: heldId } = await this.apply(name, {});
    const { base, baseId } = readHeader(this.list(position), this.keys);
    const isOnTheWay = at !== null && heldId === baseId && at.position <= position;
    const lists: Record<string, Buffer> = {};
    for (let next = isOnTheWay ? at.position + 1 : base; next <= position; next++)
      lists[listFileName(next)] = this.list(next);
    let [answer, packs] = [await this.apply(name, lists, orders), 0];
    for (let [pack] = answer.missing; pack !== undefined && packs < packsLimit; [pack] = answer.missing, packs++)
      answer = await this.apply(name, { [packFileName(pack)]: this.#stored(pack) }, orders);
    return { ...answer, packs, tree: treeIn(join(this.home, name)) };
  }

  #stored(key: string): Buffer {
    const bytes = this.store.get(key);
    if (bytes === undefined) throw new Error(`the store lacks ${key}`);
    return bytes;
  }
}
