export { createSystemd } from './manager.ts';
export { trySystemd } from './try.ts';
