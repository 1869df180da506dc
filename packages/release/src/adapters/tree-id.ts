import { createHash } from 'node:crypto';
import { lstatSync, readdirSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { Gitlink, ObjectFormat, SourceFacts } from '@idunn/config';
import { hashFile } from '@idunn/kernel';
import { readSmall } from './files.ts';
import { giveWay } from './give-way.ts';
import { notedExecutables } from './windows-tree.ts';

/** What is needed to compute a tree's id: its object format and its submodules. */
export type TreeShape = Pick<SourceFacts, 'objectFormat' | 'gitlinks'>;

/**
 * Computes the Git tree id of a directory from its bytes alone. Git's object format is `tree SIZE NUL`, then `MODE NAME
 * NUL ID` for each entry, with directories sorted as if their names ended in a slash. A submodule counts as its commit
 * only if its content equals that commit's tree. An empty directory counts as an empty tree. Throws for anything that
 * is not a file, link or directory.
 */
export async function treeIdOf(directory: string, { objectFormat, gitlinks }: TreeShape): Promise<string> {
  const links = new Map(gitlinks.map((link) => [link.path, link]));
  const noted = await notedExecutables(directory);
  return (await treeId({ root: directory, links, noted }, '', objectFormat)).toString('hex');
}

interface Place {
  readonly root: string;
  readonly links: ReadonlyMap<string, Gitlink>;
  readonly noted: ReadonlySet<string>;
}

async function treeId(place: Place, base: string, format: ObjectFormat): Promise<Buffer> {
  const entries: { readonly order: Buffer; readonly bytes: Buffer }[] = [];
  const add = (name: Buffer, mode: string, id: Buffer): void => {
    entries.push({
      order: mode === '40000' ? Buffer.concat([name, Buffer.from('/')]) : name,
      bytes: Buffer.concat([Buffer.from(`${mode} `), name, Buffer.from([0]), id]),
    });
  };
  for (const name of readdirSync(join(place.root, base), 'buffer')) {
    await giveWay();
    const path = base === '' ? name.toString('utf8') : `${base}/${name.toString('utf8')}`;
    const leaf = await leafId(join(place.root, path), format);
    if (leaf !== null) {
      add(name, place.noted.has(path) ? '100755' : leaf.mode, leaf.id);
      continue;
    }
    const link = place.links.get(path);
    const id = await treeId(place, path, link?.objectFormat ?? format);
    if (link !== undefined && id.toString('hex') === link.tree) add(name, '160000', Buffer.from(link.commit, 'hex'));
    else add(name, '40000', id);
  }
  entries.sort((left, right) => Buffer.compare(left.order, right.order));
  return objectId(format, 'tree', Buffer.concat(entries.map(({ bytes }) => bytes)));
}

/** The mode and id of a file or link; `null` for a directory. */
async function leafId(
  path: string,
  format: ObjectFormat,
): Promise<{ readonly mode: string; readonly id: Buffer } | null> {
  const stat = lstatSync(path);
  if (stat.isDirectory()) return null;
  if (stat.isSymbolicLink()) {
    return { mode: '120000', id: objectId(format, 'blob', readlinkSync(path, 'buffer')) };
  }
  if (!stat.isFile()) throw new TypeError(`${path} is neither file, link nor directory`);
  const hash = createHash(format).update(`blob ${stat.size}\0`);
  const small = readSmall(path);
  if (small === null) await hashFile(path, hash, { knownBytes: stat.size });
  else hash.update(small);
  return { mode: (stat.mode & 0o100) === 0 ? '100644' : '100755', id: hash.digest() };
}

/** A git object id from the object's bytes. */
export function objectId(format: ObjectFormat, kind: 'blob' | 'tree' | 'commit', bytes: Uint8Array): Buffer {
  return createHash(format).update(`${kind} ${bytes.length}\0`).update(bytes).digest();
}
