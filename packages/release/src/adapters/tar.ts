import { pipeline } from 'node:stream/promises';
import { type Extract, extract } from 'tar-stream';

export type TarEntry = Extract extends AsyncIterable<infer Entry> ? Entry : never;

/** The entries of a tar stream. The next one skips what is unread of the last. Throws if the source fails. */
export async function* tarEntries(source: AsyncIterable<Uint8Array>, signal?: AbortSignal): AsyncGenerator<TarEntry> {
  // Nothing may be awaited between here and the loop: an entry that comes before the loop listens is lost.
  const tar = extract();
  const reading = pipeline(source, tar, { signal });
  // The loop throws the same error.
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
