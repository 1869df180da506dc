import type { StateStore } from '@idunn/config';

/** The stores that are not nested in another. A database inside a file store is copied and moved with that store. */
export const outermost = (stores: readonly StateStore[]): readonly StateStore[] =>
  stores.filter(({ path }) => !stores.some((other) => path.startsWith(`${other.path}/`)));

/** The disk space that a copy always leaves free. */
export const RESERVE_BYTES = 67_108_864;
