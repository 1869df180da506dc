// The sender's side of tonistiigi/fsutil: it lists a directory, and BuildKit requests the files that it lacks.
import { dirname } from 'node:path';
import { crc32 } from 'node:zlib';
import type { AddEntry } from '@idunn/release/tar';
import { encode, fieldsOf } from './wire.ts';

const PACKET = { type: 1, stat: 2, id: 3, data: 4 } as const;
const TYPE = { stat: 0, request: 1, data: 2, finish: 3 } as const;
const STAT = { path: 1, mode: 2, size: 5, modified: 6, link: 7 } as const;
/** The bits of Go's `fs.FileMode`. */
const MODE_OF_TYPE: Readonly<Record<string, number>> = { directory: 2 ** 31, symlink: 2 ** 27 };

type Entry = Parameters<AddEntry>;

/** Serves one file transfer to BuildKit. `fill` adds the files that are offered. */
export async function* sendFiles(
  fill: (add: AddEntry) => Promise<void>,
  requests: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer> {
  const entries = await sortedEntries(fill);
  for (const entry of entries) yield encode({ [PACKET.type]: TYPE.stat, [PACKET.stat]: encodeStat(entry) });
  // A packet without a stat ends the listing.
  yield encode({ [PACKET.type]: TYPE.stat });

  for await (const request of requests) {
    const fields = new Map(fieldsOf(request));
    if (fields.get(PACKET.type) !== TYPE.request) break;
    const id = Number(fields.get(PACKET.id) ?? 0);
    const content = entries[id]?.[1] ?? '';
    const packet = { [PACKET.type]: TYPE.data, [PACKET.id]: id };
    const chunks = (typeof content === 'string' ? [Buffer.from(content)] : content) as AsyncIterable<Buffer>;
    // Skip empty chunks, because a packet without data ends the file.
    for await (const chunk of chunks) if (chunk.length > 0) yield encode({ ...packet, [PACKET.data]: chunk });
    yield encode(packet);
  }
  yield encode({ [PACKET.type]: TYPE.finish });
}

/** BuildKit needs each directory directly before its content, and names in the order of their bytes. */
async function sortedEntries(fill: (add: AddEntry) => Promise<void>): Promise<readonly Entry[]> {
  const entries = new Map<string, Entry>();
  await fill(async (header, content) => {
    entries.set(header.name, [header, content]);
    for (let name = dirname(header.name); name !== '.' && !entries.has(name); name = dirname(name)) {
      entries.set(name, [{ name, type: 'directory', mode: 0o755 }]);
    }
  });
  return [...entries]
    .map(([name, entry]) => ({ key: Buffer.from(name.replaceAll('/', '\0')), entry }))
    .sort((one, other) => one.key.compare(other.key))
    .map(({ entry }) => entry);
}

function encodeStat([{ name, type, mode = 0o644, size, mtime, linkname }, content]: Entry): Buffer {
  const text = typeof content === 'string' ? content : '';
  return encode({
    [STAT.path]: name,
    [STAT.mode]: (MODE_OF_TYPE[type ?? ''] ?? 0) + mode,
    [STAT.size]: size ?? Buffer.byteLength(text),
    // BuildKit reuses its copy of a file if size and time are unchanged. So a generated text gets a time that is
    // derived from its content.
    [STAT.modified]: BigInt(mtime?.getTime() ?? crc32(text)) * 1_000_000n,
    [STAT.link]: linkname ?? '',
  });
}
