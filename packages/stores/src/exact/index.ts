export { type BlockWatch, hasSameBytes } from './blocks.ts';
export { linkTree } from './link-tree.ts';
export { applyMetadata, metadataOf } from './metadata.ts';
export { mirror, type PassOrders } from './mirror.ts';
export {
  distrust,
  dropIndex,
  type MirrorEntry,
  readIndex,
  SYNCED_SINGLY,
  stampOf,
  syncCopy,
  writeIndex,
} from './mirror-index.ts';
export { bytesOf, type RawPath, rawPath, readable } from './names.ts';
export { systemCalls } from './system-calls.ts';
export { walkTree } from './walk.ts';
