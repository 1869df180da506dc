// Finds the live files that still equal a backup's copies. A restore keeps those, and so needs no room for them.
import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import { PROJECT_STORE } from '@idunn/config';
import { statusOf } from '../entries.ts';
import { indexIn, type MirrorEntry } from '../mirror-index.ts';
import { bytesOf, type RawPath, rawPath } from '../names.ts';
import { nameIn, pinDirectoryBelow } from '../walk.ts';
import { factsIn, factsOfOriginal } from './linked-file.ts';
import { isCopyOf, isSameFile } from './own-file.ts';

const DATA = PROJECT_STORE.path;

interface LiveDirectory extends Disposable {
  /** The live file of this name if it equals `copy`. It returns each file once, so that two files never become one. */
  take(name: RawPath, copy: Buffer): Buffer | undefined;
}

/** No program may run on the live data meanwhile. */
export class UnchangedFiles {
  readonly #live: string;
  readonly #snapshot: string;
  readonly #index: MirrorEntry | undefined;
  readonly #taken = new Set<number>();

  /** The index of `snapshot`, a copy of the data in `stateRoot`, spares most comparisons. */
  constructor(stateRoot: string, snapshot: string) {
    this.#live = join(stateRoot, DATA);
    this.#snapshot = rawPath(join(snapshot, DATA));
    this.#index = indexIn(snapshot);
  }

  /** `null` if the live data has no such directory. */
  in(path: RawPath): LiveDirectory | null {
    const directory = pinDirectoryBelow(this.#live, path);
    if (directory === null) return null;
    const names = path.split('/').slice(1);
    const entry = names.reduce((above, name) => above?.children?.get(name), this.#index);
    const known = factsIn(entry?.linked?.list);
    return {
      take: (name, copy) => {
        const [file, inSnapshot] = [nameIn(directory, name), bytesOf(`${this.#snapshot}${path}/${name}`)];
        const [status, copied] = [statusOf(file), lstatSync(copy)];
        if (status?.isFile() !== true || status.dev !== copied.dev || this.#taken.has(status.ino)) return undefined;
        const isKnown = known.get(name) === factsOfOriginal(status) && isSameFile(statusOf(inSnapshot), copied);
        // A backup still has the live file itself where the disk had no room for a copy.
        if (!isKnown && !isSameFile(status, copied) && !isCopyOf(file, copy)) return undefined;
        this.#taken.add(status.ino);
        return file;
      },
      [Symbol.dispose]: () => directory[Symbol.dispose](),
    };
  }
}
