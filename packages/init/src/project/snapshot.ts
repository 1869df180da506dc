// Makes a Git commit of files that are in no repository, in the formats of gitformat-pack(5). It needs no Git.
import { createHash } from 'node:crypto';
import { deflateSync } from 'node:zlib';
import type { StoredFile } from '@idunn/schemas';

const PACK_TYPES = { commit: 1, tree: 2, blob: 3 } as const;

interface GitObject {
  readonly type: keyof typeof PACK_TYPES;
  readonly bytes: Buffer;
}

export interface FilesSnapshot {
  readonly parent: string;
  readonly files: readonly StoredFile[];
  /** The contents that the parent lacks. */
  readonly contents: readonly Buffer[];
  readonly author: 'folder' | 'page';
  readonly subject: string;
  readonly atMs: number;
}

const idOf = ({ type, bytes }: GitObject): string =>
  createHash('sha1').update(`${type} ${bytes.length}\0`).update(bytes).digest('hex');

export const blobIdOf = (bytes: Buffer): string => idOf({ type: 'blob', bytes });

function commitOf(headers: readonly string[], author: string, atMs: number, subject: string): GitObject {
  const signature = `${author} <idunn@localhost> ${Math.floor(atMs / 1_000)} +0000`;
  const lines = [...headers, `author ${signature}`, `committer ${signature}`, '', subject, ''];
  return { type: 'commit', bytes: Buffer.from(lines.join('\n')) };
}

const EMPTY_TREE: GitObject = { type: 'tree', bytes: Buffer.alloc(0) };
/** The empty root commit. Its id must equal `SNAPSHOT_ROOT`, so its content must never change. */
const ROOT = commitOf([`tree ${idOf(EMPTY_TREE)}`], 'Idunn', 0, 'No files yet');

/** Answers the id of the tree, and adds it and its subtrees to `objects`. */
function addTree(files: readonly StoredFile[], objects: GitObject[]): string {
  // Git sorts a directory as if its name ended in a slash.
  const groups = [...Map.groupBy(files, ({ path }) => path.replace(/\/.*/s, '/'))];
  const entries = groups
    .toSorted(([one], [other]) => Buffer.compare(Buffer.from(one), Buffer.from(other)))
    .flatMap(([name, group]) => {
      const below = group.map((file) => ({ ...file, path: file.path.slice(name.length) }));
      const { mode, id } = below.find(({ path }) => path === '') ?? { mode: '40000', id: addTree(below, objects) };
      return [Buffer.from(`${mode} ${name.replace(/\/$/, '')}\0`), Buffer.from(id, 'hex')];
    });
  const tree: GitObject = { type: 'tree', bytes: Buffer.concat(entries) };
  objects.push(tree);
  return idOf(tree);
}

/** The type and the size come first: four bits of the size in the first byte, and seven in each further one. */
function packed({ type, bytes }: GitObject): Buffer {
  const header = [(PACK_TYPES[type] << 4) | (bytes.length & 0xf)];
  for (let rest = bytes.length >>> 4; rest > 0; rest >>>= 7) header.push(rest & 0x7f);
  const continued = header.map((byte, at) => (at < header.length - 1 ? byte | 0x80 : byte));
  return Buffer.concat([Buffer.from(continued), deflateSync(bytes)]);
}

async function* packOf(objects: readonly GitObject[]): AsyncGenerator<Buffer> {
  const distinct = new Map(objects.map((one) => [idOf(one), one]));
  const header = Buffer.alloc(12, 'PACK');
  header.writeUInt32BE(2, 4);
  header.writeUInt32BE(distinct.size, 8);
  const checksum = createHash('sha1').update(header);
  yield header;
  for (const object of distinct.values()) {
    const bytes = packed(object);
    checksum.update(bytes);
    yield bytes;
  }
  yield checksum.digest();
}

/** The commit's id, and the pack for its push. */
export function packSnapshot(snapshot: FilesSnapshot): { commit: string; pack: AsyncIterable<Buffer> } {
  const { parent, files, contents, author, subject, atMs } = snapshot;
  const objects = [EMPTY_TREE, ROOT, ...contents.map((bytes): GitObject => ({ type: 'blob', bytes }))];
  const commit = commitOf([`tree ${addTree(files, objects)}`, `parent ${parent}`], author, atMs, subject);
  return { commit: idOf(commit), pack: packOf([...objects, commit]) };
}
