export { entryOfPlace, OUTSIDE, placeOfEntry } from '../outside/names.ts';
export { type BlockWatch, hasSameBytes } from './blocks.ts';
export { removeEntry } from './entries.ts';
export { linkTree } from './link-tree.ts';
export { editedInLayers } from './links/copied-up.ts';
export { canClone, factsIn, factsOf, factsOfOriginal, linkedIn } from './links/linked-file.ts';
export type { LinkOrders } from './links/linker.ts';
export { looksCopied } from './links/own-file.ts';
export { formerOwnersFile } from './links/owners.ts';
export { isInFolders, type LinkRules, linkableFiles } from './links/rules.ts';
export { applyMetadata, metadataOf } from './metadata.ts';
export { mirror, type PassOrders } from './mirror.ts';
export {
  distrust,
  dropIndex,
  INDEX_FILE,
  indexIn,
  type MirrorEntry,
  readIndex,
  SYNCED_SINGLY,
  stampOf,
  syncCopy,
  writeIndex,
} from './mirror-index.ts';
export { bytesOf, type RawPath, rawPath, readable } from './names.ts';
export { systemCalls } from './system-calls.ts';
export { type NameFilter, walkTree } from './walk.ts';
