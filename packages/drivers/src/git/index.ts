export type { Reader, ReaderAccount, Reading } from './reader.ts';
export * from './source.ts';
export type { Push } from './pushes.ts';
