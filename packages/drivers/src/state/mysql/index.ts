export type { MysqlAccess } from './access.ts';
export { examineMysql } from './fitness.ts';
export { withMysql } from './lease.ts';
export { createMysqlStore } from './store.ts';
