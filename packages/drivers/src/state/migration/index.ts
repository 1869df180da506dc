export { grantFile } from './grant-store.ts';
export type { LiveTasks } from './tasks.ts';
