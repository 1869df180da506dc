import { type FSWatcher, lstatSync, statSync, watch } from 'node:fs';
import type { Clock } from '@idunn/kernel';
import type { BindingDocument } from '../binding/parse.ts';

/** A file that changed so recently could change again without its times showing it. */
const SETTLED_MS = 1_000;
const OTHERS_WRITE = 0o022;

interface Remembered {
  readonly stamp: string;
  readonly binding: BindingDocument;
}

/**
 * What one reading of a fleet leaves for the next: each valid binding under its file's stamp, and whether the kernel
 * has told of a change in their directory since.
 */
export class BindingMemo {
  readonly #clock: Clock;
  #known = new Map<string, Remembered>();
  #watched: { readonly inode: string; readonly watcher: FSWatcher } | null = null;
  #changes = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Rises with every change in the directory. Without a watch it rises each time: silence then proves nothing. */
  changesIn(directory: string): number {
    try {
      const { dev, ino, birthtimeMs } = statSync(directory);
      const inode = `${dev}:${ino}:${birthtimeMs}`;
      if (this.#watched?.inode === inode) return this.#changes;
      this.#unwatch();
      const watcher = watch(directory, { persistent: false }, () => this.#changes++);
      this.#watched = { inode, watcher: watcher.on('error', () => this.#unwatch()) };
    } catch {
      this.#unwatch();
    }
    return ++this.#changes;
  }

  /**
   * `stamp` changes with the file's bytes, owner and mode; it is `null` where it could miss a change. `isLinked`: the
   * file can change through another directory. `isPrivate`: who may write it depends on no group.
   */
  look(file: string): { stamp: string | null; isLinked: boolean; isPrivate: boolean } {
    try {
      const own = lstatSync(file);
      const isLink = own.isSymbolicLink();
      const { dev, ino, size, mtimeMs, ctimeMs } = isLink ? statSync(file) : own;
      const isSettled = Math.abs(this.#clock.wallMs() - ctimeMs) > SETTLED_MS;
      return {
        stamp: isSettled ? `${dev}:${ino}:${size}:${mtimeMs}:${ctimeMs}` : null,
        isLinked: isLink || own.nlink > 1,
        isPrivate: !isLink && (own.mode & OTHERS_WRITE) === 0,
      };
    } catch {
      return { stamp: null, isLinked: true, isPrivate: false };
    }
  }

  recall(file: string, stamp: string | null): BindingDocument | null {
    const known = this.#known.get(file);
    return known !== undefined && known.stamp === stamp ? known.binding : null;
  }

  remember(file: string, stamp: string | null, binding: BindingDocument): void {
    if (stamp !== null) this.#known.set(file, { stamp, binding });
  }

  keepOnly(files: readonly string[]): void {
    const kept = new Set(files);
    for (const file of this.#known.keys()) if (!kept.has(file)) this.#known.delete(file);
  }

  #unwatch(): void {
    this.#watched?.watcher.close();
    this.#watched = null;
  }
}
