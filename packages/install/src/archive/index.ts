export { type Architecture, type ArchiveFiles, type ArchiveRequest, makeArchive } from './make.ts';
