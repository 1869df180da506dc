export { createMigrationDriver } from './driver.ts';
export { grantFile } from './grant-book.ts';
