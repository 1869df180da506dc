import { lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pause, refusal, Turns } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { isThere } from '@idunn/kernel/state-files';
import type { Copy, Kept } from '@idunn/region';
import { KEEP_MS } from '../database-copies/deps.ts';
import { sentence } from './attempt.ts';
import { readMarkNote } from './marks.ts';
import { isEmpty, move, pathsIn } from './moving.ts';
import { makePrivate, markNoteOf, removeNote, writeNote } from './notes.ts';
import type { CopiesOptions } from './options.ts';
import { type CopiedStore, directoryOf, type StorePlaces } from './places.ts';
import type { StoreCopier } from './store-copier.ts';

/** Data that was moved out of a service's state root. */
interface Aside extends Kept {
  readonly id: string;
  readonly atMs: number;
  readonly stores: readonly CopiedStore[];
  readonly released: Copy | null;
  /** The paths that remain to be moved, and their root. */
  readonly moving: { readonly root: string; readonly paths: readonly string[] } | null;
  /**
   * What happens to the data. `unproven` data has yet to be compared with `released`. `equal` data is deleted after
   * some days. `kept` data stays until an operator dismisses it. `waste` is deleted at once.
   */
  readonly state: 'unproven' | 'equal' | 'kept' | 'waste';
}

const SWEEP_MS = 600_000;

/** Moves a former home's data aside. Deletes it only if the bucket provably has it, or an operator dismisses it. */
export class Asides {
  readonly #options: CopiesOptions;
  readonly #copierOf: (store: CopiedStore) => StoreCopier;
  readonly #changed: (service: string) => void;
  readonly #all = new Map<string, Aside>();
  readonly #turns = new Turns();
  readonly #ending = new AbortController();

  constructor(
    options: CopiesOptions,
    copierOf: (store: CopiedStore) => StoreCopier,
    changed: (service: string) => void,
  ) {
    this.#options = options;
    this.#copierOf = copierOf;
    this.#changed = changed;
    const notes = join(options.directory, 'aside');
    for (const name of isThere(notes) ? readdirSync(notes).filter((file) => file.endsWith('.json')) : []) {
      const aside = JSON.parse(readFileSync(join(notes, name), 'utf8')) as Aside;
      this.#all.set(aside.id, aside);
    }
    void this.#keepSweeping();
  }

  kept(): readonly Kept[] {
    return [...this.#all.values()]
      .filter(({ state }) => state === 'kept')
      .map(({ service, stamp, path, lastWriteMs }) => ({ service, stamp, path, lastWriteMs }));
  }

  /**
   * Moves a service's data aside. `what` is the released copy that the data should equal, `unknown` if there is none,
   * or `waste` for the leftovers of an unfinished install. `stamp` is used if the data has no mark.
   */
  async put(places: StorePlaces, what: Copy | 'unknown' | 'waste', stamp: number): Promise<void> {
    const { service, root, stores } = places;
    const paths = pathsIn(places);
    if (root === null || paths.length === 0) return removeNote(markNoteOf(places.directory));
    const atMs = this.#options.clock.wallMs();
    const markedStamp = (await readMarkNote(places))?.mark.stamp ?? stamp;
    let id = `${service}-${markedStamp}-${Math.trunc(atMs)}`;
    while (this.#all.has(id)) id += '+';
    const written = paths.filter((path) => !path.endsWith('-shm')).map((path) => lstatSync(join(root, path)));
    const lastWriteMs = written.some((stats) => stats.isDirectory())
      ? null
      : Math.max(0, ...written.map((s) => s.mtimeMs));

    const isWaste = what === 'waste' || paths.every((path) => isEmpty(join(root, path)));
    const released = typeof what === 'string' ? null : what;
    const state = isWaste ? 'waste' : released === null ? 'kept' : 'unproven';
    const path = join(places.work, 'aside', id);
    const moving = { root, paths };
    await this.#save({ id, service, stamp: markedStamp, path, lastWriteMs, atMs, stores, released, moving, state });
    await this.finishMoving(service);
    void this.#sweep();
  }

  /** Must run before anything reads the service's state root, which may hold only part of the data after a crash. */
  async finishMoving(service: string): Promise<void> {
    for (const aside of this.#all.values()) {
      if (aside.service !== service || aside.moving === null) continue;
      const { root, paths } = aside.moving;
      await removeNote(markNoteOf(directoryOf(this.#options, service)));
      await makePrivate(aside.path);
      for (const path of paths) await move({ root, path }, { root: aside.path, path });
      await this.#save({ ...aside, moving: null });
    }
  }

  async dismiss(service: string): Promise<void> {
    for (const aside of this.#all.values()) {
      if (aside.service !== service || aside.state !== 'kept') continue;
      await this.#save({ ...aside, state: 'waste' });
      await this.#turns.take(aside.id, () => this.#remove(aside));
    }
  }

  /** Resolves when all due data has been verified or deleted. Failures are retried in the next clean-up. */
  #sweep(): Promise<void> {
    return this.#turns.take('', async () => {
      for (const { id } of this.#all.values())
        await this.#turns.take(id, () => this.#verifyOrDelete(id)).catch(() => {});
    });
  }

  close(): void {
    this.#ending.abort();
  }

  async #keepSweeping(): Promise<void> {
    while (!this.#ending.signal.aborted) {
      await this.#sweep();
      await pause(this.#options.timers, SWEEP_MS, this.#ending.signal);
    }
  }

  async #verifyOrDelete(id: string): Promise<void> {
    const { clock, keepMs = KEEP_MS, alarm } = this.#options;
    const aside = this.#all.get(id);
    if (aside === undefined || aside.moving !== null || this.#ending.signal.aborted) return;
    const isOld = clock.wallMs() - aside.atMs > keepMs;
    if (aside.state === 'waste' || (aside.state === 'equal' && isOld)) return this.#remove(aside);
    if (aside.state !== 'unproven' || aside.released === null) return;

    const { stamp, positions } = aside.released;
    for (const store of aside.stores) {
      const path = join(aside.path, store.path);
      if (!isThere(path) || (store.kind === 'sqlite' && isEmpty(path))) continue;
      const difference = await this.#copierOf(store).differs(
        store,
        { stamp, position: positions[store.id] ?? 0 },
        path,
      );
      // `absent` means no difference. An `unknown` result is tried again in later clean-ups, until the data is old.
      if (difference.kind === 'absent') continue;
      if (this.#ending.signal.aborted || (difference.kind === 'unknown' && !isOld)) return;
      await this.#save({ ...aside, state: 'kept' });
      const [code, because] =
        difference.kind === 'seen'
          ? (['copy-differs', difference.value] as const)
          : (['copy-unproven', difference.because] as const);
      const what = `The released copy of ${store.id} of ${aside.service} was compared with ${path}, which is kept`;
      return alarm(aside.service, refusal(code, sentence(what, because)));
    }
    // Such data can be large, and the machine may need its room for a warm copy of the same.
    const isLarge = aside.stores.some(({ isExact }) => isExact);
    await this.#save({ ...aside, state: isLarge ? 'waste' : 'equal' });
    if (isLarge) await this.#remove(aside);
  }

  async #save(aside: Aside): Promise<void> {
    await writeNote(this.#noteOf(aside), aside);
    this.#all.set(aside.id, aside);
    this.#changed(aside.service);
  }

  async #remove(aside: Aside): Promise<void> {
    await removeTree(aside.path);
    await removeNote(this.#noteOf(aside));
    this.#all.delete(aside.id);
  }

  #noteOf({ id }: Aside): string {
    return join(this.#options.directory, 'aside', `${id}.json`);
  }
}
