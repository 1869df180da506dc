import type { StateStore } from '@idunn/release';

/** The stores that lie inside no other. A database in a store of files is copied and moved with that store. */
export const outermost = (stores: readonly StateStore[]): readonly StateStore[] =>
  stores.filter(({ path }) => !stores.some((other) => path.startsWith(`${other.path}/`)));
