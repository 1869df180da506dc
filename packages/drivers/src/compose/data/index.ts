export { assembleProjectBackup, type ProjectAssembly } from './assemble.ts';
export { replaceProjectData } from './restore.ts';
export { ServerSnapshots } from './server-snapshots.ts';
export { ProjectSnapshots } from './snapshots.ts';
export { readProjectSnapshot } from './still-copy.ts';
export { ProjectStore } from './store.ts';
export { thawProjects } from './thaw.ts';
export { tryProjectBackup } from './try-backup.ts';
