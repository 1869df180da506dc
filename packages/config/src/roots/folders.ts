import { posix } from 'node:path';
import type { Binding } from '../binding/schema.ts';

export type RootKind = keyof Binding['roots'];
/** By kind, the folder that Idunn makes for one service inside a root of its binding. */
export type RootFolders = { readonly [Kind in RootKind]?: string };

/** Builds move files between `cache` and `output`, so either one stands in for the other. */
export function rootFolders(fleet: string, { target, roots }: Pick<Binding, 'target' | 'roots'>): RootFolders {
  const all = { ...roots, cache: roots.cache ?? roots.output, output: roots.output ?? roots.cache };
  return Object.fromEntries(
    Object.entries(all).flatMap(([kind, root]) =>
      root ? [[kind, posix.join(root, `${fleet}.${target}.${kind}`)]] : [],
    ),
  );
}
