export { createCopies } from './copies.ts';
export type * from './options.ts';
export type * from './store-copier.ts';
