export { createMigrationDriver } from './driver.ts';
export { grantFile } from './grant-store.ts';
