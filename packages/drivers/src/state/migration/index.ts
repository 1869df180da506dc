export { grantFile } from './grant-store.ts';
