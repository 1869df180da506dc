// The new machine's side of a move outside a region. The data grows in the state root, among the fetched files, so a
// restore only renames it into place.
import { createWriteStream } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { replaceFile, syncToDisk, type Timers, Turns } from '@idunn/kernel';
import { isThere } from '@idunn/kernel/state-files';
import { discardFetched, fetchedIn, SNAPSHOT_FACTS } from '@idunn/stores';
import { applyChanges, inboxIn, treeIn } from '@idunn/stores/changes';
import { namesIn } from '@idunn/system/files';
import { dataDirectory } from '../names.ts';
import type { MovedData } from './sending.ts';

export interface ReceivedData {
  /** The last list that is applied whole. */
  readonly stored: number | null;
  /** Once all has arrived: the directory to restore. */
  readonly file: string | null;
}

export interface ApplyOrder extends MovedData {
  /** Set if the files that have arrived complete a backup. */
  readonly facts?: string;
}

const workOf = ({ state }: MovedData): string => join(fetchedIn(state), 'moving');
const backupOf = ({ state, series }: MovedData): string => join(fetchedIn(state), `moved-${series}`);

/** A move that got stuck, or that ended while this machine was silent, may have left a whole copy of the data. */
async function discardEarlierMoves(data: MovedData): Promise<void> {
  for (const name of await namesIn(fetchedIn(data.state))) {
    const series = Number(/^moved-(\d+)/.exec(name)?.[1] ?? data.series);
    if (series !== data.series) await discardFetched(backupOf({ ...data, series }));
  }
}

export class ProjectReceiver {
  readonly #timers: Timers;
  readonly #turns = new Turns();
  /** By work directory. It spares the pause a process that would only read the catalog. */
  readonly #known = new Map<string, { readonly series: number; readonly stored: number | null }>();
  #drafts = 0;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  received(data: MovedData, signal: AbortSignal): Promise<ReceivedData> {
    return this.#turns.take(data.target, async () => {
      await discardEarlierMoves(data);
      if (isThere(dataDirectory({ root: backupOf(data) }))) return { stored: null, file: backupOf(data) };
      if (!isThere(workOf(data))) return { stored: null, file: null };
      const known = this.#known.get(workOf(data));
      if (known?.series === data.series) return { stored: known.stored, file: null };
      // Files of an interrupted call are sent again.
      await discardFetched(inboxIn(workOf(data)));
      return { stored: (await this.#apply(data, [], signal)).stored, file: null };
    });
  }

  async write(data: MovedData, fileName: string, bytes: AsyncIterable<Uint8Array>): Promise<void> {
    // A missing root may be a disk that is not mounted.
    if (!isThere(data.state.root)) throw new Error(`${data.state.root} is missing`);
    const inbox = inboxIn(workOf(data));
    await mkdir(inbox, { recursive: true, mode: 0o700 });
    const draft = join(inbox, `draft-${++this.#drafts}`);
    await pipeline(bytes, createWriteStream(draft, { mode: 0o600 }));
    await rename(draft, join(inbox, fileName));
  }

  apply({ facts, ...data }: ApplyOrder, key: string, signal: AbortSignal): Promise<ReceivedData> {
    return this.#turns.take(data.target, async () => {
      const { stored, isWhole } = await this.#apply(data, [key], signal);
      if (!isWhole) throw new Error('some of the blocks have not arrived');
      if (facts === undefined) return { stored, file: null };

      const file = backupOf(data);
      await mkdir(file, { recursive: true, mode: 0o700 });
      const written = await replaceFile(join(file, SNAPSHOT_FACTS), facts);
      if (written.kind !== 'durable') throw new Error(written.because);
      this.#known.delete(workOf(data));
      await rename(treeIn(workOf(data)), dataDirectory({ root: file }));
      await Promise.all([file, dirname(file), data.state.root].map((directory) => syncToDisk(directory)));
      return { stored, file };
    });
  }

  /** Deletes what has arrived and was not restored. */
  end(data: MovedData): Promise<void> {
    return this.#turns.take(data.target, async () => {
      this.#known.delete(workOf(data));
      for (const directory of [workOf(data), backupOf(data)]) await discardFetched(directory);
    });
  }

  async #apply(data: MovedData, keys: readonly string[], signal: AbortSignal) {
    const [work, { series }] = [workOf(data), data];
    this.#known.delete(work);
    const { at, missing } = await applyChanges({ work, keys }, { timers: this.#timers, signal });
    const isWhole = missing.length === 0;
    // The sender keeps a list's packs until it hears that the list is applied.
    const position = at?.series === series ? at.position - (isWhole ? 0 : 1) : 0;
    const stored = position === 0 ? null : position;
    this.#known.set(work, { series, stored });
    return { stored, isWhole };
  }
}
