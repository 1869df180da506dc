import type { IncomingMessage } from 'node:http';
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CopyObjectCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  PutObjectCommand,
  UploadPartCommand,
  UploadPartCopyCommand,
} from '@aws-sdk/client-s3';
import { absent, messageOf, type Outcome, ok, refusal, refused, seen, sideBySide, unknown } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import type { BlobBucket } from '@idunn/region';
import { withChecksum } from './checksum.ts';
import { type S3Connection, STALL_MS } from './connection.ts';
import { explain, isNoSuchKey, Refused } from './faults.ts';

export interface PartSizes {
  /** A part is held in memory. S3 allows 10,000 parts, and R2 requires them to be of equal size. */
  readonly uploadBytes: number;
  /** Small enough that the store answers before the transfer counts as stalled. */
  readonly copyBytes: number;
}
export const PART_SIZES: PartSizes = { uploadBytes: 8 * 2 ** 20, copyBytes: 256 * 2 ** 20 };
const MOST_PARTS = 10_000;
const PARTS_AT_ONCE = 3;
const DELETES_AT_ONCE = 16;

interface Target {
  readonly Bucket: string;
  readonly Key: string;
}
type PartWriter = (part: Target & { UploadId: string | undefined; PartNumber: number }) => Promise<string | undefined>;
type Blobs = Pick<BlobBucket, 'upload' | 'download' | 'copy' | 'remove'>;

export function blobsOf({ blobs: client, location }: S3Connection, sizes: PartSizes): Blobs {
  const at = (key: string): Target => ({ Bucket: location.bucket, Key: location.prefix + key });
  const outcome = <const T>(done: Promise<unknown>, word: T): Promise<Outcome<T>> =>
    done.then(
      () => ok(word),
      (error) => refused(explain(error, location)),
    );

  async function inParts(key: string, writers: Iterable<PartWriter> | AsyncIterable<PartWriter>): Promise<void> {
    const { UploadId } = await client.send(new CreateMultipartUploadCommand(at(key)));
    const upload = { ...at(key), UploadId };
    try {
      const Parts: CompletedPart[] = [];
      await sideBySide(numbered(writers), PARTS_AT_ONCE, async ([PartNumber, write]) => {
        Parts[PartNumber - 1] = { PartNumber, ETag: await write({ ...upload, PartNumber }) };
      });
      await client.send(new CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts } }));
    } catch (error) {
      // Abort the upload, because leftover parts are billed. Do not wait, since the store may be unreachable.
      client.send(new AbortMultipartUploadCommand(upload)).catch(() => {});
      throw error;
    }
  }

  async function upload(key: string, content: AsyncIterable<Uint8Array>, signal?: AbortSignal): Promise<void> {
    const options = signal === undefined ? {} : { abortSignal: signal };
    const parts = partsOf(content, sizes.uploadBytes);
    const writer =
      (Body: Buffer): PartWriter =>
      async (part) =>
        (await client.send(new UploadPartCommand({ ...part, ...withChecksum(Body) }), options)).ETag;
    async function* writers(first: Buffer): AsyncGenerator<PartWriter> {
      yield writer(first);
      for await (const part of parts) yield writer(part);
    }
    try {
      const Body = (await parts.next()).value ?? Buffer.alloc(0);
      if (Body.length < sizes.uploadBytes)
        await client.send(new PutObjectCommand({ ...at(key), ...withChecksum(Body) }), options);
      else await inParts(key, writers(Body));
    } finally {
      await parts.return();
    }
  }

  return {
    upload: (key, content, signal) =>
      outcome(upload(key, 'file' in content ? fileChunks(content.file) : content, signal), 'stored'),

    async download(key, range, signal) {
      const Range = range === undefined ? undefined : `bytes=${range[0]}-${range[1]}`;
      const options = signal === undefined ? {} : { abortSignal: signal };
      try {
        const body = (await client.send(new GetObjectCommand({ ...at(key), Range }), options)).Body as IncomingMessage;
        body.socket?.setTimeout(STALL_MS);
        body.once('timeout', () => body.destroy(new Error(`the download of ${key} stands still`)));
        return seen(body);
      } catch (error) {
        return isNoSuchKey(error) ? absent : unknown(explain(error, location).reason);
      }
    },

    copy(from, to) {
      const CopySource = `${location.bucket}/${at(from.key).Key}`.split('/').map(encodeURIComponent).join('/');
      const { copyBytes } = sizes;
      if (from.bytes <= copyBytes)
        return outcome(client.send(new CopyObjectCommand({ ...at(to), CopySource })), 'copied');
      const writers = Array.from({ length: Math.ceil(from.bytes / copyBytes) }, (_, index): PartWriter => {
        const CopySourceRange = `bytes=${index * copyBytes}-${Math.min((index + 1) * copyBytes, from.bytes) - 1}`;
        return async (part) =>
          (await client.send(new UploadPartCopyCommand({ ...part, CopySource, CopySourceRange }))).CopyPartResult?.ETag;
      });
      return outcome(inParts(to, writers), 'copied');
    },

    // Delete one by one. A batch delete needs a checksum, and stores differ in which checksums they accept.
    remove: (keys) =>
      outcome(
        sideBySide(keys, DELETES_AT_ONCE, async (key) => {
          await client.send(new DeleteObjectCommand(at(key))).catch((error) => {
            if (!isNoSuchKey(error)) throw error;
          });
        }),
        'removed',
      ),
  };
}

async function* numbered<T>(parts: Iterable<T> | AsyncIterable<T>): AsyncGenerator<[number, T]> {
  let number = 0;
  for await (const part of parts) {
    if (++number > MOST_PARTS) throw unstorable(`it has more than ${MOST_PARTS} parts`);
    yield [number, part];
  }
}

/** Cuts `content` into parts of `size`, and a shorter last one. */
async function* partsOf(content: AsyncIterable<Uint8Array>, size: number): AsyncGenerator<Buffer, void> {
  let held: Uint8Array[] = [];
  let bytes = 0;
  try {
    for await (const chunk of content) {
      held.push(chunk);
      for (bytes += chunk.length; bytes >= size; bytes -= size) {
        const all = Buffer.concat(held);
        held = [Buffer.from(all.subarray(size))];
        yield all.subarray(0, size);
      }
    }
  } catch (error) {
    throw unstorable(messageOf(error));
  }
  if (bytes > 0) yield Buffer.concat(held);
}

const unstorable = (because: string): Refused =>
  new Refused(refusal('bucket-upload-failed', `What was to be uploaded cannot be stored: ${because}.`));
