// Reads, lists and conditionally writes the small objects of a bucket, such as claims. `blobs.ts` handles large ones.

import { GetObjectCommand, ListObjectsV2Command, PutObjectCommand } from '@aws-sdk/client-s3';
import { absent, type Evidence, seen, unknown } from '@idunn/kernel';
import type { Bucket, Listed } from '@idunn/region';
import { withChecksum } from './checksum.ts';
import type { S3Connection } from './connection.ts';
import { explain, isNoSuchKey, statusOf } from './faults.ts';

/** Timeout of one request, including its whole response. */
export const DEADLINE_MS = 5_000;
const RECORD_LIMIT_BYTES = 16 * 2 ** 20;

/** Throws what the SDK throws. */
export interface Requests {
  get(key: string): Promise<{ readonly bytes: Uint8Array; readonly version: string }>;
  put(...request: Parameters<Bucket['put']>): Promise<string>;
  list(prefix: string, delimiter?: '/'): Promise<{ readonly objects: Listed[]; readonly folders: string[] }>;
}

export function requestsOf(connection: S3Connection, deadlineMs: number): Requests {
  const { bucket: Bucket, prefix: root } = connection.location;
  const inTime = (): { abortSignal: AbortSignal } => ({ abortSignal: AbortSignal.timeout(deadlineMs) });
  return {
    async get(key) {
      const answer = await connection.records.send(new GetObjectCommand({ Bucket, Key: root + key }), inTime());
      const chunks: Uint8Array[] = [];
      let size = 0;
      for await (const chunk of answer.Body as AsyncIterable<Uint8Array>) {
        size += chunk.length;
        if (size > RECORD_LIMIT_BYTES) throw new Error(`${key} is larger than a record can be`);
        chunks.push(chunk);
      }
      return { bytes: Buffer.concat(chunks), version: versionOf(answer.ETag) };
    },
    async put(key, Body, condition) {
      const quote = connection.quotesTags ? '"' : '';
      const only = 'absent' in condition ? { IfNoneMatch: '*' } : { IfMatch: quote + condition.version + quote };
      const command = new PutObjectCommand({ Bucket, Key: root + key, ...withChecksum(Body), ...only });
      return versionOf((await connection.records.send(command, inTime())).ETag);
    },
    async list(prefix, Delimiter) {
      const [objects, folders]: [Listed[], string[]] = [[], []];
      let ContinuationToken: string | undefined;
      do {
        const command = new ListObjectsV2Command({ Bucket, Prefix: root + prefix, Delimiter, ContinuationToken });
        const page = await connection.records.send(command, inTime());
        // An ordinary web page parses as an empty listing, and must not count as one (I10).
        if (page.Name === undefined && page.IsTruncated === undefined) {
          throw Object.assign(new Error('no listing'), { name: 'NotS3', $metadata: page.$metadata });
        }
        for (const { Key = '', ETag, Size = 0, LastModified } of page.Contents ?? []) {
          const modifiedMs = LastModified?.getTime() ?? 0;
          objects.push({ key: Key.slice(root.length), version: versionOf(ETag), bytes: Size, modifiedMs });
        }
        for (const { Prefix = '' } of page.CommonPrefixes ?? []) {
          folders.push(Prefix.slice(root.length + prefix.length, -1));
        }
        ContinuationToken = page.NextContinuationToken;
        if (page.IsTruncated === true && ContinuationToken === undefined) throw new Error('the listing is cut short');
      } while (ContinuationToken !== undefined && ContinuationToken !== '');
      return { objects: objects.sort((one, other) => (one.key < other.key ? -1 : 1)), folders };
    },
  };
}

function versionOf(tag: string | undefined): string {
  if (tag === undefined) throw new Error('the answer has no ETag');
  return tag.replace(/^W\//, '').replaceAll('"', '');
}

/** True if the store reported that a write's condition failed. A 409 means only that another write was in progress. */
export const isConditionRefused = (error: unknown): boolean => statusOf(error) === 412 || isNoSuchKey(error);

export function recordsOf(
  requests: Requests,
  { location }: S3Connection,
): Bucket & { folders(prefix: string): Promise<Evidence<readonly string[]>> } {
  const lost = (error: unknown): Evidence<never> => unknown(explain(error, location).reason);
  return {
    get: (key) => requests.get(key).then(seen, (error) => (isNoSuchKey(error) ? absent : lost(error))),
    put: (key, bytes, condition) =>
      requests.put(key, bytes, condition).then(
        (version) => ({ kind: 'written', version }),
        (error) =>
          isConditionRefused(error)
            ? { kind: 'refused' }
            : { kind: 'unknown', because: explain(error, location).reason },
      ),
    list: (prefix) => requests.list(prefix).then(({ objects }) => seen(objects), lost),
    folders: (prefix) => requests.list(prefix, '/').then(({ folders }) => seen(folders), lost),
  };
}
