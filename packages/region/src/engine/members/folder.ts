import type { Clock, Shape } from '@idunn/kernel';
import type { Bucket, Listed } from '../../ports/bucket.ts';
import { openRecord, type VersionedRecord } from '../write.ts';

const READS_AT_ONCE = 16;

export interface FolderEntry<T> extends VersionedRecord<T> {
  /** When this version was first read, by the monotonic clock. */
  readonly readMs: number;
  /** The record existed before the first listing, so it may be much older than `readMs` suggests. */
  readonly wasThere: boolean;
}

/** A local copy of the records beneath one prefix. */
export interface RecordFolder<T> {
  entries(): readonly FolderEntry<T>[];
  get(key: string): FolderEntry<T> | undefined;
  /** The keys of objects that this version cannot read. */
  unreadable(): readonly string[];
  /** One listing, and one read of each record that changed. False when a request failed. */
  read(): Promise<boolean>;
}

export function recordFolder<T>(bucket: Bucket, clock: Clock, prefix: string, schema: Shape<T>): RecordFolder<T> {
  const known = new Map<string, FolderEntry<T>>();
  const unreadable = new Map<string, string>();
  let wasRead = false;

  async function readOne({ key }: Listed): Promise<boolean> {
    const read = await bucket.get(key);
    if (read.kind !== 'seen') return read.kind === 'absent';
    const opened = openRecord(key, read.value, schema);
    if (opened.kind !== 'seen') unreadable.set(key, read.value.version);
    else if (known.get(key)?.version !== opened.value.version) {
      unreadable.delete(key);
      known.set(key, { ...opened.value, readMs: clock.monotonicMs(), wasThere: !wasRead });
    }
    return true;
  }

  return {
    entries: () => [...known.values()],
    get: (key) => known.get(key),
    unreadable: () => [...unreadable.keys()],
    async read(): Promise<boolean> {
      const list = await bucket.list(prefix);
      if (list.kind === 'unknown') return false;
      const listed = list.kind === 'seen' ? list.value : [];
      const keys = new Set(listed.map(({ key }) => key));
      for (const map of [known, unreadable]) for (const key of map.keys()) if (!keys.has(key)) map.delete(key);
      const changed = listed.filter(({ key, version }) => version !== (unreadable.get(key) ?? known.get(key)?.version));
      for (let from = 0; from < changed.length; from += READS_AT_ONCE) {
        const read = await Promise.all(changed.slice(from, from + READS_AT_ONCE).map(readOne));
        if (read.includes(false)) return false;
      }
      wasRead = true;
      return true;
    },
  };
}
