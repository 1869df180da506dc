export type { Push } from './pushes.ts';
export type { Reader, ReaderAccount, Reading } from './reader.ts';
export * from './source.ts';
