export { type BlockCopiesPorts, createBlockCopies } from './block-copies.ts';
export { type FetchedBlocks, fetchBlocksAt } from './moment.ts';
