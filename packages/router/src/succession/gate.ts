/** Lets changes run while it is open. Closing it waits for those in progress and blocks later ones. */
export class Gate {
  #inside = 0;
  #closed: PromiseWithResolvers<void> | null = null;
  #emptied: (() => void) | null = null;

  async pass<T>(change: () => T | Promise<T>): Promise<T> {
    while (this.#closed !== null) await this.#closed.promise;
    this.#inside++;
    try {
      return await change();
    } finally {
      this.#inside--;
      if (this.#inside === 0) this.#emptied?.();
    }
  }

  /** Resolves once no change is in progress. */
  async close(): Promise<void> {
    this.#closed ??= Promise.withResolvers();
    if (this.#inside === 0) return;
    await new Promise<void>((resolve) => {
      this.#emptied = resolve;
    });
    this.#emptied = null;
  }

  open(): void {
    this.#closed?.resolve();
    this.#closed = null;
  }
}
