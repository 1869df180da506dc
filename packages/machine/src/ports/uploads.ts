// An upload is a stream that first takes bytes, and then gives the outcome as JSON.
import { PassThrough } from 'node:stream';
import { json } from 'node:stream/consumers';
import { refusal, refused } from '@idunn/kernel';
import type { RemoteStreams, ServedStreams } from './streams.ts';

type Bytes = AsyncIterable<Uint8Array>;

/** Opens the agent's end of an upload, and returns the stream's id. */
export function serveUpload(
  streams: ServedStreams,
  keep: (bytes: Bytes, signal: AbortSignal) => Promise<unknown>,
): string {
  const [bytes, abort] = [new PassThrough(), new AbortController()];
  const kept = keep(bytes, abort.signal);
  const stopped = Promise.allSettled([kept]).then(() => false);
  async function* answer(): AsyncGenerator<Buffer> {
    yield Buffer.from(JSON.stringify(await kept));
  }
  return streams.opener()({
    source: answer(),
    write(chunk) {
      if (chunk === null) return bytes.end().writableEnded;
      return Promise.race([stopped, new Promise<boolean>((taken) => bytes.write(chunk, (error) => taken(!error)))]);
    },
    close() {
      abort.abort();
      bytes.destroy();
    },
  });
}

/** Sends the bytes to an open upload, and returns its unchecked outcome. */
export async function sendUpload(
  streams: RemoteStreams,
  { id, target }: Readonly<{ id: string; target: string }>,
  bytes: Bytes,
  signal?: AbortSignal,
): Promise<unknown> {
  const write = streams.writer(id);
  try {
    for await (const chunk of bytes) {
      if (signal?.aborted) return refused(refusal('work-aborted', `The upload for ${target} was withdrawn.`));
      if (!(await write(chunk))) break;
    }
    await write(null);
    return await json(streams.read(id));
  } finally {
    streams.close(id);
  }
}
