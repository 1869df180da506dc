export type { FoldersRequest, FoldersView } from './folders.ts';
export type { CommitView } from './look.ts';
export type { Push } from './pushes.ts';
export type { Reader, ReaderAccount, Reading } from './reader.ts';
export * from './source.ts';
export { CommitSubjects } from './subjects.ts';
