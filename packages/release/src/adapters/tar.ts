import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { type Extract, extract, type Header, type Pack, pack } from 'tar-stream';

export type TarEntry = Extract extends AsyncIterable<infer Entry> ? Entry : never;

/** Yields the entries of a tar stream. Advancing skips the unread rest of an entry. Throws if the source fails. */
export async function* tarEntries(source: AsyncIterable<Uint8Array>, signal?: AbortSignal): AsyncGenerator<TarEntry> {
  // Nothing may be awaited between here and the loop: an entry that comes before the loop listens is lost.
  const tar = extract();
  const reading = pipeline(source, tar, { signal });
  // Ignore the rejection here, because the loop throws the same error.
  reading.catch(() => {});
  try {
    for await (const entry of tar) {
      yield entry;
      entry.resume();
    }
    await reading;
  } finally {
    tar.destroy();
  }
}

export type TarHeader = Partial<Header> & Pick<Header, 'name'>;
type Content = string | Buffer | AsyncIterable<unknown>;

/** Resolves once the entry is written, and rejects if the reader has left. Streamed content needs a `size`. */
export type AddEntry = (header: TarHeader, content?: Content) => Promise<void>;

/**
 * A tar stream of what `fill` adds. `fill` starts with the first read, and has ended when the stream closes. So a
 * stream that is destroyed, or never read, keeps no file open.
 */
export const tarOf = (fill: (add: AddEntry) => Promise<void>): Readable =>
  Readable.from(packed(fill), { objectMode: false });

async function* packed(fill: (add: AddEntry) => Promise<void>): AsyncGenerator {
  const tar = pack();
  const filled = fill((header, content = '') => addEntry(tar, header, content)).then(
    () => tar.finalize(),
    (error: Error) => tar.destroy(error),
  );
  try {
    yield* tar;
  } finally {
    await filled;
  }
}

async function addEntry(tar: Pack, header: TarHeader, content: Content): Promise<void> {
  const written = Promise.withResolvers<void>();
  // The promise may reject while the loop waits for content. That must not be an unhandled rejection.
  written.promise.catch(() => {});
  const done = (error?: Error | null): void => (error ? written.reject(error) : written.resolve());
  if (typeof content === 'string' || Buffer.isBuffer(content)) {
    tar.entry(header, content, done).on('error', done);
    return written.promise;
  }
  const entry = tar.entry(header, done).on('error', done);
  for await (const chunk of content) {
    if (entry.write(chunk)) continue;
    await Promise.race([written.promise, new Promise<void>((resolve) => entry.once('drain', resolve))]);
  }
  entry.end(undefined);
  return written.promise;
}
