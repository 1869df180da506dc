import { closeSync, openSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { pinSync } from '@idunn/kernel/trees';
import {
  bytesOf,
  factsIn,
  factsOf,
  factsOfOriginal,
  hasSameBytes,
  type MirrorEntry,
  type RawPath,
  rawPath,
  stampOf,
  walkTree,
} from '@idunn/stores/exact';
import type { MirrorPaths } from './orders.ts';

const sizeOf = ({ children, linked }: MirrorEntry): number =>
  [...(children?.values() ?? [])].reduce((sum, child) => sum + sizeOf(child), 1 + (linked?.files ?? 0));

/**
 * Whether the original is certainly unchanged since `top`, the copy's index, was made. `mapped` has the inodes that
 * containers have mapped for writing. Those files are compared byte by byte.
 */
export function isAsCopied({ from, to }: MirrorPaths, top: MirrorEntry, mapped: ReadonlySet<number>): boolean {
  const linkedIn = new Map<RawPath, ReadonlyMap<RawPath, string>>();
  let entries = 0;
  for (const { path, file, status } of walkTree(dirname(from), basename(from))) {
    if (status.isSocket()) continue;
    entries += 1;
    const facts = linkedIn.get(dirname(path))?.get(basename(path));
    // A copy's facts end in the ctime of its original.
    if (facts === factsOf(status) || facts === factsOfOriginal(status)) continue;
    const names = path.split('/').slice(1);
    const entry = names.reduce<MirrorEntry | undefined>((above, name) => above?.children?.get(name), top);
    if (entry?.original !== stampOf(status)) return false;
    if (entry.linked !== undefined) linkedIn.set(path, factsIn(entry.linked.list));
    if (!status.isFile() || (entry.isSettled && !mapped.has(status.ino))) continue;
    using files = new DisposableStack();
    const original = files.use(pinSync(file));
    if (original?.status.isFile() !== true) return false;
    const copy = files.adopt(openSync(bytesOf([rawPath(to), ...names].join('/')), 'r'), closeSync);
    if (!hasSameBytes(files.adopt(openSync(original.path, 'r'), closeSync), copy)) return false;
  }
  return entries === sizeOf(top);
}
