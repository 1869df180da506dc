// restic reuses whatever its index names, and never looks whether that pack still exists. So Idunn remembers the
// repository's files, and compares them before the next write. That costs a listing, where `restic check` would read
// the trees of every snapshot under an exclusive lock.
import { readFile } from 'node:fs/promises';
import { type Outcome, ok, parseJsonOrNull, replaceFile } from '@idunn/kernel';
import { z } from 'zod';
import type { PlacedFile } from '../places/port.ts';

/** The size of each file, by its path in the repository. */
const sizesSchema = z.record(z.string(), z.int());
type Sizes = Readonly<z.infer<typeof sizesSchema>>;

const STORED_FILE = /(?:data\/[0-9a-f]{2}|index|snapshots)\/[0-9a-f]{64}$/;

export interface InventoryDeps {
  /** Where the last listing is kept. If that is lost, the index is repaired once. */
  readonly file: string;
  readonly list: () => Promise<Outcome<readonly PlacedFile[]>>;
  /** Makes restic's index name exactly the data that exists. */
  readonly repair: () => Promise<Outcome<unknown>>;
}

/** Lives for one connection to the repository. */
export class RepositoryInventory {
  readonly #deps: InventoryDeps;
  /** The files at the check; `null` before it. */
  #checked: Sizes | null = null;
  #hasLost = false;

  constructor(deps: InventoryDeps) {
    this.#deps = deps;
  }

  /** Whether a file has vanished or changed its size since Idunn's last write. Older snapshots may then lack data. */
  get hasLost(): boolean {
    return this.#hasLost;
  }

  /** Call it before a write. Afterwards restic uploads again whatever the repository lacks. */
  async check(): Promise<Outcome<unknown>> {
    if (this.#checked !== null) return ok(null);
    const [known, found] = [await this.#read(), await this.#list()];
    if (!found.ok) return found;
    this.#hasLost = !includes(found.value, known);
    // Files that Idunn does not know come from an interrupted write, or from before the first inventory.
    if (!this.#hasLost && includes(known, found.value)) {
      this.#checked = found.value;
      return ok(null);
    }
    const repaired = await this.#deps.repair();
    const after = repaired.ok ? await this.#list() : repaired;
    if (after.ok) this.#checked = after.value;
    return after;
  }

  /**
   * Call it after the writes, also after failed ones. Unless they have deleted files, those of the check stay in the
   * inventory, so that the next check finds one that was lost meanwhile.
   */
  async save({ hasDeleted }: { readonly hasDeleted: boolean }): Promise<void> {
    const found = this.#checked && (await this.#list());
    if (found?.ok !== true) return;
    await replaceFile(this.#deps.file, JSON.stringify({ ...found.value, ...(!hasDeleted && this.#checked) }));
  }

  async #read(): Promise<Sizes> {
    const text = await readFile(this.#deps.file, 'utf8').catch(() => '');
    return sizesSchema.safeParse(parseJsonOrNull(text)).data ?? {};
  }

  async #list(): Promise<Outcome<Sizes>> {
    const listed = await this.#deps.list();
    if (!listed.ok) return listed;
    const files = listed.value.flatMap(({ key, bytes }) => STORED_FILE.exec(key)?.map((path) => [path, bytes]) ?? []);
    return ok(Object.fromEntries(files));
  }
}

const includes = (all: Sizes, some: Sizes): boolean =>
  Object.entries(some).every(([path, bytes]) => all[path] === bytes);
