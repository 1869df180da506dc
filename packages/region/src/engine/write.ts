import {
  type Clock,
  canonicalJson,
  decodeJson,
  type Evidence,
  pause,
  type Shape,
  seen,
  type Timers,
  unknown,
} from '@idunn/kernel';
import type { Bucket, BucketObject } from '../ports/bucket.ts';

/** The pause before a write is repeated starts at this value, and doubles up to `LONGEST_PAUSE_MS`. */
const FIRST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 1_000;

export interface VersionedRecord<T> {
  readonly record: T;
  readonly version: string;
}

export interface RecordWrite<T> {
  readonly key: string;
  readonly schema: Shape<T>;
  /** Carries a fresh `write` id, which a retry keeps. */
  readonly record: T;
  /** The version to replace. `null` creates the object. */
  readonly over: string | null;
}

export type WriteResult<T> =
  | { readonly kind: 'won'; readonly version: string }
  /**
   * Another writer has changed the object, so this write can no longer land. After a lost reply, it may have landed and
   * been replaced since. Decide from `found`, which is `null` if the object is gone or unreadable.
   */
  | { readonly kind: 'lost'; readonly found: VersionedRecord<T> | null }
  /** The write may have been applied, or may be later. Only a retry or a changed object shows which. */
  | { readonly kind: 'unsettled'; readonly because: string };

export interface WritePorts {
  readonly bucket: Bucket;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** A record that this version cannot read is `unknown`, never `absent` (I10). */
export async function readRecord<T>(
  bucket: Bucket,
  key: string,
  schema: Shape<T>,
): Promise<Evidence<VersionedRecord<T>>> {
  const read = await bucket.get(key);
  return read.kind === 'seen' ? openRecord(key, read.value, schema) : read;
}

/** Sends one request, and reads the object back unless the write was accepted. */
export async function attemptWrite<T extends { readonly write: string }>(
  bucket: Bucket,
  { key, schema, record, over }: RecordWrite<T>,
): Promise<WriteResult<T>> {
  const checked = schema.safeParse(record);
  if (!checked.success) throw new TypeError(`${key} could not be read back: ${checked.error.message}`);
  const bytes = new TextEncoder().encode(canonicalJson(record));
  const answer = await bucket.put(key, bytes, over === null ? { absent: true } : { version: over });
  if (answer.kind === 'written') return { kind: 'won', version: answer.version };

  const read = await bucket.get(key);
  if (read.kind === 'unknown') return { kind: 'unsettled', because: read.because };
  if ((read.kind === 'seen' ? read.value.version : null) === over) {
    // Seeing the old record proves nothing, because the request may still be in flight.
    return { kind: 'unsettled', because: answer.kind === 'unknown' ? answer.because : `${key} is being written` };
  }

  // The object has changed. If it carries our write id, our write did land, although no reply confirmed it.
  const current = read.kind === 'seen' ? openRecord(key, read.value, schema) : read;
  if (current.kind !== 'seen') return { kind: 'lost', found: null };
  return current.value.record.write === record.write
    ? { kind: 'won', version: current.value.version }
    : { kind: 'lost', found: current.value };
}

/** Repeats the same write under the same condition until the object has changed. No attempt begins after `withinMs`. */
export async function settleWrite<T extends { readonly write: string }>(
  { bucket, clock, timers }: WritePorts,
  write: RecordWrite<T>,
  withinMs: number,
): Promise<WriteResult<T>> {
  const untilMs = clock.monotonicMs() + withinMs;
  for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(pauseMs * 2, LONGEST_PAUSE_MS)) {
    const result = await attemptWrite(bucket, write);
    if (result.kind !== 'unsettled' || clock.monotonicMs() + pauseMs > untilMs) return result;
    await pause(timers, pauseMs);
  }
}

export function openRecord<T>(
  key: string,
  { bytes, version }: BucketObject,
  schema: Shape<T>,
): Evidence<VersionedRecord<T>> {
  const json = decodeJson(bytes);
  const parsed = 'value' in json ? schema.safeParse(json.value) : null;
  return parsed?.success === true
    ? seen({ record: parsed.data, version })
    : unknown(`${key} in the bucket is no record that this version of Idunn reads`);
}
