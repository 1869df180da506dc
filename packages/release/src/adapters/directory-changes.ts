import { type FSWatcher, statSync, watch } from 'node:fs';
import type { Clock } from '@idunn/kernel';

/**
 * The kernel can miss a change if its queue overflows or another machine writes. So a watch without events is trusted
 * only this long.
 */
const SILENCE_MS = 60_000;

/** Counts the changes that the kernel reports in one directory. */
export class DirectoryChanges {
  readonly #directory: string;
  readonly #clock: Clock;
  #watched: { readonly inode: string; readonly untilMs: number; readonly watcher: FSWatcher } | null = null;
  #count = 0;

  constructor(directory: string, clock: Clock) {
    this.#directory = directory;
    this.#clock = clock;
  }

  /** Increases with every change. Without a watch it increases on every call, because changes could go unnoticed. */
  count(): number {
    try {
      const { dev, ino, birthtimeMs } = statSync(this.#directory);
      const [inode, nowMs] = [`${dev}:${ino}:${birthtimeMs}`, this.#clock.monotonicMs()];
      if (this.#watched?.inode === inode && nowMs < this.#watched.untilMs) return this.#count;
      this.#unwatch();
      const watcher = watch(this.#directory, { persistent: false }, () => this.#count++);
      this.#watched = { inode, untilMs: nowMs + SILENCE_MS, watcher: watcher.on('error', () => this.#unwatch()) };
    } catch {
      this.#unwatch();
    }
    return ++this.#count;
  }

  #unwatch(): void {
    this.#watched?.watcher.close();
    this.#watched = null;
  }
}
