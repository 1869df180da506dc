import { type RegionKey, readRegionKey } from '../key.ts';
import type { PackagesOptions } from './context.ts';
import { takeNewKey } from './rekey.ts';

/** A member whose clock is behind does not keep its router apart from the others for longer. */
const LONGEST_WAIT_MS = 40_000;

/** Takes a new region key from the bucket, and says when the routers are to use it. */
export class KeyWatch {
  readonly #options: PackagesOptions;
  readonly #listeners = new Set<(key: RegionKey) => void>();
  /** What the routers were last told. */
  #told: RegionKey | null = null;
  /** Of the last change that was taken: the store's tag, its time for the routers, and when it was read here. */
  #change: { readonly version: string; readonly fromMs: number; readonly readMs: number } | null = null;
  #next: RegionKey | null = null;

  constructor(options: PackagesOptions) {
    this.#options = options;
  }

  onRekey = (listener: (key: RegionKey) => void): void => void this.#listeners.add(listener);

  /** The routers have the key that is on the disk now. */
  async start(): Promise<void> {
    this.#told = await this.#present();
  }

  /** `version`: the store's tag of the last change. A lost key is taken from it again. */
  async listed(version: string): Promise<void> {
    if (version === this.#change?.version && (await this.#present()) !== null) return;
    const taken = await takeNewKey(this.#options);
    if (!taken.ok) return;
    this.#change = { version, fromMs: taken.value, readMs: this.#options.context.machine.clock.monotonicMs() };
    this.#next = await this.#present();
  }

  tellIfDue(): void {
    const { clock } = this.#options.context.machine;
    const [change, next] = [this.#change, this.#next];
    if (change === null || next === null || next === this.#told) return;
    if (clock.wallMs() < change.fromMs && clock.monotonicMs() - change.readMs < LONGEST_WAIT_MS) return;
    this.#told = next;
    for (const listener of this.#listeners) listener(next);
  }

  async #present(): Promise<RegionKey | null> {
    const key = await readRegionKey(this.#options.context.directories.state);
    return key.ok ? key.value : null;
  }
}
