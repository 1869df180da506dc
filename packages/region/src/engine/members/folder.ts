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
  /** Lists the prefix, and reads each record that changed. Returns `false` if a request failed. */
  read(): Promise<boolean>;
}

export function recordFolder<T>(bucket: Bucket, clock: Clock, prefix: string, schema: Shape<T>): RecordFolder<T> {
  const cache = new Map<string, FolderEntry<T>>();
  const unreadable = new Map<string, string>();
  let wasRead = false;

  async function refreshRecord({ key }: Listed): Promise<boolean> {
    const read = await bucket.get(key);
    if (read.kind !== 'seen') return read.kind === 'absent';
    const opened = openRecord(key, read.value, schema);
    if (opened.kind !== 'seen') unreadable.set(key, read.value.version);
    else if (cache.get(key)?.version !== opened.value.version) {
      unreadable.delete(key);
      cache.set(key, { ...opened.value, readMs: clock.monotonicMs(), wasThere: !wasRead });
    }
    return true;
  }

  return {
    entries: () => [...cache.values()],
    get: (key) => cache.get(key),
    unreadable: () => [...unreadable.keys()],
    async read(): Promise<boolean> {
      const list = await bucket.list(prefix);
      if (list.kind === 'unknown') return false;
      const listed = list.kind === 'seen' ? list.value : [];
      const keys = new Set(listed.map(({ key }) => key));
      for (const map of [cache, unreadable]) for (const key of map.keys()) if (!keys.has(key)) map.delete(key);

      const changed = listed.filter(({ key, version }) => version !== (unreadable.get(key) ?? cache.get(key)?.version));
      for (let from = 0; from < changed.length; from += READS_AT_ONCE) {
        const read = await Promise.all(changed.slice(from, from + READS_AT_ONCE).map(refreshRecord));
        if (read.includes(false)) return false;
      }
      wasRead = true;
      return true;
    },
  };
}
