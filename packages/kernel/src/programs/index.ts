export { copyTree, renameOrCopy } from './copy-tree.ts';
export type { ProgramError, ProgramResult, ProgramSettings } from './model.ts';
export { outputOf, runToEnd } from './run.ts';
export { endingWithParent } from './with-parent.ts';
