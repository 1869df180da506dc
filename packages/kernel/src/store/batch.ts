import { canonicalJson } from '../canonical.ts';
import type { RecordCodec } from './kinds.ts';
import { MAX_BATCH, MAX_PAGE, MAX_VALUE_BYTES } from './limits.ts';
import {
  type Batch,
  type BatchConditions,
  type HistoryDraft,
  type Mutation,
  type RecordKey,
  type Space,
  STATE_VERSION_KEY,
} from './port.ts';

/** A batch that is validated and encoded, ready for a backend to apply. */
export interface EncodedBatch extends BatchConditions {
  readonly mutations: readonly {
    readonly key: RecordKey;
    readonly expect: Mutation['expect'];
    /** Canonical JSON, or `null` to delete. */
    readonly text: string | null;
  }[];
  readonly history: readonly HistoryDraft[];
}

/** Both versions after a batch. A written record's generation is the version of its space. */
export interface Versions {
  readonly catalogue: number;
  readonly journal: number;
}

/** Checks and encodes a batch. Throws `TypeError` or `StoreFault`, and then nothing was written. */
export function encodeBatch(codec: RecordCodec, batch: Batch): EncodedBatch {
  const history = batch.history ?? [];
  if (batch.mutations.length > MAX_BATCH || history.length > MAX_BATCH) {
    throw new TypeError(`a batch has at most ${MAX_BATCH} mutations and as many history entries`);
  }
  const distinctKeys = new Set(batch.mutations.map(({ key }) => `${key.space}/${key.kind}/${key.id}`));
  if (distinctKeys.size !== batch.mutations.length) throw new TypeError('a batch names a record once');
  if (history.some((draft) => Buffer.byteLength(canonicalJson(draft)) > MAX_VALUE_BYTES)) {
    throw new TypeError('a history entry is too long');
  }
  return {
    ...checkedConditions(codec, batch),
    mutations: batch.mutations.map(({ key, expect, next }) => {
      checkKey(codec, key);
      return { key, expect, text: next === null ? null : codec.encode(key, next) };
    }),
    history,
  };
}

function checkedConditions(codec: RecordCodec, { requires, atStateVersion }: BatchConditions): BatchConditions {
  if ((requires?.length ?? 0) > MAX_BATCH) throw new TypeError(`a batch requires at most ${MAX_BATCH} records`);
  for (const { key } of requires ?? []) checkKey(codec, key);
  return { ...(requires && { requires }), ...(atStateVersion === undefined ? {} : { atStateVersion }) };
}

/** The versions after a batch: each rises by one when the batch names a record of its space. */
export function raised(versions: Versions, batch: EncodedBatch): Versions {
  const touches = (space: Space): number => (batch.mutations.some(({ key }) => key.space === space) ? 1 : 0);
  return { catalogue: versions.catalogue + touches('catalogue'), journal: versions.journal + touches('journal') };
}

/**
 * Returns the first failed precondition and the actual value. If `stateVersion` is omitted, any `atStateVersion` fails.
 */
export function conflictOf(
  batch: EncodedBatch,
  generationOf: (key: RecordKey) => number | 'absent',
  stateVersion = -1,
): { readonly key: RecordKey; readonly actual: number | 'absent' } | null {
  if ((batch.atStateVersion ?? stateVersion) !== stateVersion) return { key: STATE_VERSION_KEY, actual: stateVersion };
  for (const { key, generation } of batch.requires ?? []) {
    const actual = generationOf(key);
    if (generation !== actual) return { key, actual };
  }
  for (const { key, expect } of batch.mutations) {
    const actual = generationOf(key);
    if (expect !== 'any' && expect !== actual) return { key, actual };
  }
  return null;
}

const ID_PATTERN = /^[\x21-\x7e]{1,512}$/;

/** Whether a record can have this id. Call it before looking up an id from outside input. */
export const isRecordId = (id: string): boolean => ID_PATTERN.test(id);

/** Throws `TypeError` for a key that no record can have. */
export function checkKey(codec: RecordCodec, key: RecordKey): void {
  codec.kindOf(key.space, key.kind);
  if (!isRecordId(key.id)) throw new TypeError('a record id is 1 to 512 visible ASCII characters');
}

/** Returns the page size, by default the maximum. Throws `TypeError` if it is out of range. */
export function pageLimit(limit: number | undefined): number {
  if (limit === undefined) return MAX_PAGE;
  if (!Number.isInteger(limit) || limit < 1 || limit > MAX_PAGE) {
    throw new TypeError(`a page has 1 to ${MAX_PAGE} entries`);
  }
  return limit;
}
