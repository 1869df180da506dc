import {
  type Batch,
  type CommitResult,
  canonicalJson,
  chained,
  checkKey,
  conflictOf,
  EMPTY_HISTORY,
  type EncodedBatch,
  encodeBatch,
  type HistoryDraft,
  type HistoryEntry,
  pageLimit,
  type RecordCodec,
  type RecordKey,
  type RecordKind,
  type RecordStore,
  type RecordValue,
  raised,
  recordCodec,
  type Space,
  type StoredRecord,
  StoreFault,
  type Versions,
} from '@idunn/kernel';

/**
 * What happens to one durable write. `die` kills the calling process, so this call and all later calls on its handle
 * never return. `unknown` is returned as the result: before the write nothing is written, and after it everything is.
 */
export type WriteInjection = 'go' | 'die' | 'unknown' | 'full';

/** Called before and after each durable write, so that the simulator can inject faults. */
export interface FakeStoreHook {
  beforeWrite?(batch: Batch): WriteInjection;
  afterWrite?(batch: Batch): Exclude<WriteInjection, 'full'>;
}

/** The disk under the record store of one simulated machine. It outlives every process that opens it. */
export interface FakeStore {
  /** Opens a handle for one process. The previous holder is dead from now on (one daemon per store). */
  open(kinds?: readonly RecordKind[]): RecordStore;
  /** Kills the process that holds the current handle, like a power cut. */
  crash(): void;
  /** The number of durable batches so far. A test can cut a run at each of these writes. */
  writes(): number;
  /** A copy of all that is durable now. */
  backup(): Backup;
  /** Restores the backup, discarding everything since. Any process that holds a handle is dead. */
  restore(backup: Backup): void;
}

type Records = Readonly<Record<Space, Map<string, Map<string, Row>>>>;

/** What a copy of a store holds. */
export interface Backup {
  readonly records: Records;
  readonly versions: Versions;
  readonly drafts: readonly HistoryDraft[];
}

interface Disk {
  /** The records of each space, keyed by kind and then by id. */
  records: Records;
  versions: Versions;
  drafts: HistoryDraft[];
  /** The history chain, built only as far as it has been read. */
  history: HistoryEntry[];
  writes: number;
  readonly encodesEvery: number;
  readonly encodesFrom: number;
}

/** A stored record: as text, or as the frozen value that was written. */
interface Row {
  readonly key: RecordKey;
  readonly generation: number;
  readonly written: { readonly text: string } | { readonly value: RecordValue };
}

const rowAt = ({ records }: Disk, { space, kind, id }: RecordKey): Row | undefined => records[space].get(kind)?.get(id);

function loadedPlansOf({ records }: Disk, space: Space, kind: string): Map<string, Row> {
  const known = records[space].get(kind) ?? new Map<string, Row>();
  records[space].set(kind, known);
  return known;
}

/**
 * An in-memory record store that follows the contract, and fails where its hook decides. One write in `encodesEvery`,
 * offset by `from`, is validated and stored as text, as a real store does with every write. The others are stored as
 * frozen values.
 */
export function fakeStore(
  kinds: readonly RecordKind[],
  hook: FakeStoreHook = {},
  { encodesEvery = 1, from = 0 }: { readonly encodesEvery?: number; readonly from?: number } = {},
): FakeStore {
  const disk: Disk = {
    records: { catalogue: new Map(), journal: new Map() },
    versions: { catalogue: 0, journal: 0 },
    drafts: [],
    history: [],
    writes: 0,
    encodesEvery,
    encodesFrom: from,
  };
  let holder = 0;
  const own = recordCodec(kinds);
  return {
    open(readable = kinds) {
      holder += 1;
      const mine = holder;
      return handle(readable === kinds ? own : recordCodec(readable), disk, hook, {
        alive: () => holder === mine,
        die: () => {
          if (holder === mine) holder += 1;
        },
      });
    },
    crash() {
      holder += 1;
    },
    writes: () => disk.writes,
    backup: () => ({ records: copied(disk.records), versions: disk.versions, drafts: [...disk.drafts] }),
    restore({ records, versions, drafts }) {
      holder += 1;
      Object.assign(disk, { records: copied(records), versions, drafts: [...drafts], history: [] });
    },
  };
}

/** Copies only the maps. The rows can be shared, because they are never changed. */
function copied({ catalogue, journal }: Records): Records {
  const loaded = (of: Records[Space]): Records[Space] => new Map([...of].map(([kind, rows]) => [kind, new Map(rows)]));
  return { catalogue: loaded(catalogue), journal: loaded(journal) };
}

/** The process that holds a handle. */
interface EngineInstance {
  alive(): boolean;
  die(): void;
}

/** A promise that never settles, which models exactly a call that a crash cut off. */
const silence = (): Promise<never> => new Promise(() => {});

function handle(codec: RecordCodec, disk: Disk, hook: FakeStoreHook, instance: EngineInstance): RecordStore {
  let closed = false;
  const answering = async <T>(answer: () => T): Promise<T> => {
    if (closed) throw new StoreFault('store-write-failed', 'The record store is closed.');
    if (!instance.alive()) return silence();
    const answered = answer();
    return instance.alive() ? answered : silence();
  };
  const decoded = ({ key, generation, written }: Row): StoredRecord => ({
    key,
    generation,
    value: 'text' in written ? codec.decode(key, written.text) : written.value,
  });

  return {
    get: (key) =>
      answering(() => {
        checkKey(codec, key);
        const row = rowAt(disk, key);
        return row === undefined ? null : decoded(row);
      }),
    list: (space, kind, { prefix = '', after = '', limit } = {}) =>
      answering(() => {
        codec.kindOf(space, kind);
        return [...loadedPlansOf(disk, space, kind).values()]
          .filter(({ key }) => key.id.startsWith(prefix) && key.id > after)
          .sort((a, b) => (a.key.id < b.key.id ? -1 : 1))
          .slice(0, pageLimit(limit))
          .map(decoded);
      }),
    commit: (batch) => answering(() => commit(codec, disk, hook, instance, batch)),
    history: ({ subject, after, limit, newestFirst = false } = {}) =>
      answering(() => {
        const size = pageLimit(limit);
        const chain = chainOf(disk);
        const entries = newestFirst ? chain.toReversed() : chain;
        const behind = (sequence: number): boolean =>
          after === undefined || (newestFirst ? sequence < after : sequence > after);
        return entries
          .filter((entry) => behind(entry.sequence) && (subject === undefined || entry.subject === subject))
          .slice(0, size)
          .map((entry) => structuredClone(entry));
      }),
    stateVersion: () => answering(() => disk.versions.catalogue),
    close: () =>
      answering(() => {
        closed = true;
      }),
  };
}

/** A placeholder result that the dead caller never receives. */
const UNHEARD: CommitResult = { kind: 'unknown', because: 'Nobody is left to hear.' };

type Written = EncodedBatch['mutations'][number] & { readonly value: RecordValue | null };

/** Validates and encodes a batch, or only freezes its values if it is not stored as text. */
function prepared(
  codec: RecordCodec,
  disk: Disk,
  batch: Batch,
): EncodedBatch & { readonly mutations: readonly Written[] } {
  if ((disk.writes + disk.encodesFrom) % disk.encodesEvery === 0) {
    const encoded = encodeBatch(codec, batch);
    return { ...encoded, mutations: encoded.mutations.map((mutation) => ({ ...mutation, value: null })) };
  }
  return {
    ...batch,
    mutations: batch.mutations.map(({ key, expect, next }) => ({ key, expect, text: null, value: frozen(next) })),
    history: batch.history?.map(frozen) ?? [],
  };
}

/** Deep-freezes a value, so that a reader cannot change what is stored. */
function frozen<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  Object.freeze(value);
  for (const item of Object.values(value)) if (typeof item === 'object') frozen(item);
  return value;
}

function commit(
  codec: RecordCodec,
  disk: Disk,
  hook: FakeStoreHook,
  instance: EngineInstance,
  batch: Batch,
): CommitResult {
  const encoded = prepared(codec, disk, batch);
  const conflict = conflictOf(encoded, (key) => rowAt(disk, key)?.generation ?? 'absent', disk.versions.catalogue);
  if (conflict !== null) return { kind: 'conflict', ...conflict };

  switch (hook.beforeWrite?.(batch) ?? 'go') {
    case 'die':
      instance.die();
      return UNHEARD;
    case 'unknown':
      return { kind: 'unknown', because: 'The answer of the disk was lost; nothing was written.' };
    case 'full':
      throw new StoreFault('store-full', 'The disk of the record store is full; nothing was changed.');
    case 'go':
      break;
  }

  write(disk, encoded);

  switch (hook.afterWrite?.(batch) ?? 'go') {
    case 'die':
      instance.die();
      return UNHEARD;
    case 'unknown':
      return { kind: 'unknown', because: 'The answer of the disk was lost; all was written.' };
    case 'go':
      return {
        kind: 'committed',
        stateVersion: disk.versions.catalogue,
        generations: encoded.mutations.map(({ key }) => disk.versions[key.space]),
      };
  }
}

function write(disk: Disk, batch: ReturnType<typeof prepared>): void {
  disk.versions = raised(disk.versions, batch);
  for (const { key, text, value } of batch.mutations) {
    const written = text !== null ? { text } : value !== null ? { value } : null;
    const loadedPlans = loadedPlansOf(disk, key.space, key.kind);
    if (written === null) loadedPlans.delete(key.id);
    else loadedPlans.set(key.id, { key: { ...key }, generation: disk.versions[key.space], written });
  }
  for (const draft of batch.history) disk.drafts.push(disk.encodesEvery === 1 ? structuredClone(draft) : draft);
  disk.writes += 1;
}

/** The chained history. Digests are computed only when it is read. */
function chainOf(disk: Disk): readonly HistoryEntry[] {
  for (const draft of disk.drafts.slice(disk.history.length)) {
    const copy = JSON.parse(canonicalJson(draft)) as HistoryDraft;
    disk.history.push(chained(disk.history.at(-1) ?? EMPTY_HISTORY, copy));
  }
  return disk.history;
}
