/** The state of a stateless program on a copy: an empty directory, of which the program knows nothing. */
export const NO_STORES = {
  stateId: '',
  schema: '',
  accepts: [],
  stores: [],
  lease: 'file',
  fence: 'tree-empty',
} as const;
