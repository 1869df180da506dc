import type { Evidence, Outcome } from '@idunn/kernel';

export interface BucketObject {
  readonly bytes: Uint8Array;
  /** The object store's tag (ETag) of exactly this content, for a conditional write. */
  readonly version: string;
}

/** The precondition of a write: the key is absent, or holds exactly this version. */
export type Condition = { readonly absent: true } | { readonly version: string };

export type PutAnswer =
  | { readonly kind: 'written'; readonly version: string }
  /** The object store reported that the condition failed. The cause may be an earlier request by the same writer. */
  | { readonly kind: 'refused' }
  /** The write may have happened, and may still happen. */
  | { readonly kind: 'unknown'; readonly because: string };

export interface Listed {
  readonly key: string;
  readonly version: string;
  readonly bytes: number;
  /** When the object was last written, by the object store's clock. */
  readonly modifiedMs: number;
}

/**
 * Small records in the region's bucket. Every call is one request with a deadline, and is never retried automatically.
 */
export interface Bucket {
  get(key: string): Promise<Evidence<BucketObject>>;
  put(key: string, bytes: Uint8Array, condition: Condition): Promise<PutAnswer>;
  /** Everything beneath `prefix`, in key order; an empty list is `seen`. */
  list(prefix: string): Promise<Evidence<readonly Listed[]>>;
  /** Deletes unconditionally, and may be retried. Without this method, the records of forgotten members stay. */
  remove?(keys: readonly string[]): Promise<Outcome<'removed'>>;
}

/** The same bucket, for large objects. Only drivers use it, never decisions. */
export interface BlobBucket extends Bucket {
  /** Stores a file or a stream of any size. A key's content never changes, so a retry is harmless. */
  upload(
    key: string,
    content: { readonly file: string } | AsyncIterable<Uint8Array>,
    signal?: AbortSignal,
  ): Promise<Outcome<'stored'>>;
  /** `range`: the first and the last byte. */
  download(
    key: string,
    range?: readonly [number, number],
    signal?: AbortSignal,
  ): Promise<Evidence<AsyncIterable<Uint8Array>>>;
  /** Copies an object of any size within the object store. */
  copy(from: Listed, to: string): Promise<Outcome<'copied'>>;
  /** The names of the "directories" directly beneath `prefix`. */
  folders(prefix: string): Promise<Evidence<readonly string[]>>;
  remove(keys: readonly string[]): Promise<Outcome<'removed'>>;
}
