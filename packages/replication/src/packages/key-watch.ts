import type { PackagesOptions } from './context.ts';
import { type RegionKey, readRegionKey } from './region-key.ts';
import { takeNewKey } from './rekey.ts';

/** The longest wait for the switch time. Without it, a member whose clock is behind would stay on the old key. */
const LONGEST_WAIT_MS = 40_000;

/** Fetches a new region key from the bucket, and notifies listeners when the routers must switch to it. */
export class KeyWatch {
  readonly #options: PackagesOptions;
  readonly #listeners = new Set<(key: RegionKey) => void>();
  /** The key that the routers were last given. */
  #routersKey: RegionKey | null = null;
  /** The last applied key change: its version tag, the routers' switch time, and when it was read here. */
  #change: { readonly version: string; readonly fromMs: number; readonly readMs: number } | null = null;
  #next: RegionKey | null = null;

  constructor(options: PackagesOptions) {
    this.#options = options;
  }

  onRekey = (listener: (key: RegionKey) => void): void => void this.#listeners.add(listener);

  /** At startup, the routers use the key that is on disk. */
  async start(): Promise<void> {
    this.#routersKey = await this.#keyOnDisk();
  }

  /** Applies the last key change, whose version tag is `version`. If the key on disk is lost, it is applied again. */
  async listed(version: string): Promise<void> {
    if (version === this.#change?.version && (await this.#keyOnDisk()) !== null) return;
    const taken = await takeNewKey(this.#options);
    if (!taken.ok) return;
    this.#change = { version, fromMs: taken.value, readMs: this.#options.context.machine.clock.monotonicMs() };
    this.#next = await this.#keyOnDisk();
  }

  tellIfDue(): void {
    const { clock } = this.#options.context.machine;
    const [change, next] = [this.#change, this.#next];
    if (change === null || next === null || next === this.#routersKey) return;
    if (clock.wallMs() < change.fromMs && clock.monotonicMs() - change.readMs < LONGEST_WAIT_MS) return;
    this.#routersKey = next;
    for (const listener of this.#listeners) listener(next);
  }

  async #keyOnDisk(): Promise<RegionKey | null> {
    const key = await readRegionKey(this.#options.context.directories.state);
    return key.ok ? key.value : null;
  }
}
