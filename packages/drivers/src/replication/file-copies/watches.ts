import { type FSWatcher, watch } from 'node:fs';
import type { SyncPinned } from '@idunn/kernel/ownership';

/**
 * One inotify watch for each directory that a scan met. It reports writes to files that stay open, too. Close it once
 * the next scan's watches stand, so that no change falls between them.
 */
export class Watches {
  readonly #onChange: (path: string) => void;
  readonly #watchers: FSWatcher[] = [];
  #isWhole = true;

  /** `onChange` gets a path as in a list. */
  constructor(onChange: (path: string) => void) {
    this.#onChange = onChange;
  }

  /** False when a directory is not watched: the kernel limits the watches of a user. */
  get isWhole(): boolean {
    return this.#isWhole && this.#watchers.length > 0;
  }

  add(directory: SyncPinned, path: string): void {
    const heard = (_event: string, name: string | null): void =>
      this.#onChange(path === '.' ? `${name}` : `${path}/${name}`);
    try {
      const watcher = watch(directory.path, { persistent: false, encoding: 'latin1' }, heard);
      watcher.on('error', () => {
        this.#isWhole = false;
        this.#onChange(path);
      });
      this.#watchers.push(watcher);
    } catch {
      this.#isWhole = false;
    }
  }

  close(): void {
    for (const watcher of this.#watchers.splice(0)) watcher.close();
  }
}
