export { startCleanUp } from './clean-up.ts';
export { createFileCopies, type FileCopiesPorts } from './file-copies.ts';
export { type FetchedFiles, fetchFilesAt } from './moment.ts';
