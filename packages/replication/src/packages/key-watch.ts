import type { PackagesOptions } from './context.ts';
import { type RegionKey, readRegionKey } from './region-key.ts';
import { takeNewKey } from './rekey.ts';

/**
 * Maximum delay before the switch, so that a member whose clock is behind does not keep its router on the old key for
 * longer.
 */
const LONGEST_WAIT_MS = 40_000;

/** Fetches a new region key from the bucket, and notifies listeners when the routers must switch to it. */
export class KeyWatch {
  readonly #options: PackagesOptions;
  readonly #listeners = new Set<(key: RegionKey) => void>();
  /** The key that the routers were last given. */
  #told: RegionKey | null = null;
  /** The last applied key change: its version tag, the routers' switch time, and when it was read here. */
  #change: { readonly version: string; readonly fromMs: number; readonly readMs: number } | null = null;
  #next: RegionKey | null = null;

  constructor(options: PackagesOptions) {
    this.#options = options;
  }

  onRekey = (listener: (key: RegionKey) => void): void => void this.#listeners.add(listener);

  /** At startup, the routers use the key that is on disk. */
  async start(): Promise<void> {
    this.#told = await this.#present();
  }

  /** `version`: the version tag of the last key change. A lost key is restored from that change. */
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
