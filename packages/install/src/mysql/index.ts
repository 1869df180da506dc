export { newMysqlAdmin, runAsMysqlRoot } from './admin.ts';
