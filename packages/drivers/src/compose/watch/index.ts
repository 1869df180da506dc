export { containerDatabase } from './database.ts';
export { clearProjectExec, startProjectExec } from './exec.ts';
export { tidyKept } from './kept-sets.ts';
export { dataInLayer } from './layer-data.ts';
export { projectOwnData } from './own-data.ts';
export { probeContainers } from './probe.ts';
export { projectStatus, projectUsage, projectWrites } from './status.ts';
export { containersTail } from './tail.ts';
export { watcherOf } from './watcher.ts';
