import { type FSWatcher, watch } from 'node:fs';
import type { SyncPinned } from '@idunn/kernel/ownership';

/**
 * One inotify watch per directory that a scan visited. Writes to files that stay open are reported too. Close it only
 * after the next scan's watches are in place, so that no change is missed.
 */
export class Watches {
  readonly #onChange: (path: string) => void;
  readonly #watchers: FSWatcher[] = [];
  #isWhole = true;

  /** `onChange` gets a path in the form that the bucket's file lists use. */
  constructor(onChange: (path: string) => void) {
    this.#onChange = onChange;
  }

  /** False if some directory is not watched, because the kernel limits the watches per user. */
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
