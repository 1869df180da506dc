/** The limit on records or entries in one read. */
export const MAX_PAGE = 10_000;
/** The limit on mutations, and on history entries, in one batch. */
export const MAX_BATCH = 1_000;
/**
 * The size limit of one record or history entry, as canonical JSON. It must fit a sealed release that lists 200,000
 * files.
 */
export const MAX_VALUE_BYTES = 32 * 1024 * 1024;
/** The limit on operations queued for the store. Any more fail with a fault. */
export const MAX_WAITING = 10_000;
/** The limit on batches that share one disk sync. */
export const MAX_GROUP = 128;
/** The default size limit of a store's database file. */
export const MAX_STORE_BYTES = 16 * 1024 ** 3;
/** The format of the SQLite store that this version writes, and the newest that it opens. */
export const STORE_FORMAT: number = 1;
