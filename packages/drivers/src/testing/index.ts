export { bench as gitBench, STAGE as GIT_STAGE } from '../build/git/testing/bench.ts';
export { NO_SSHD, smartServer, sshServer } from '../build/git/testing/git-servers.ts';
export { certificates as LOCALHOST_CERTIFICATE } from '../build/git/testing/https-origin.ts';
export { TestRepository } from '../build/git/testing/repository.ts';
export {
  bootId,
  linked,
  ObserverFixture,
  until as untilObserved,
} from '../runtime/observer-link/testing/observer-process.ts';
export { supervisorContract } from '../runtime/supervisor/testing/contract.ts';
export { managerContract } from '../runtime/supervisor/testing/manager-contract.ts';
export { postgresBackups, sqlAt } from '../state/backups/testing/postgres.ts';
export { mysqlAt, mysqlSite, startMysql, TESTED_MYSQL } from '../state/mysql/testing/server.ts';
export { ownerClaim } from '../state/postgres/testing/held.ts';
export { postgresLeaseSuite } from '../state/postgres/testing/lease-suite.ts';
export { NO_PGBOUNCER, startPgBouncer } from '../state/postgres/testing/pooler.ts';
export { noPostgres, startPostgres, type TestPostgres } from '../state/postgres/testing/server.ts';
export { leaseMove, type PostgresSite, postgresSite } from '../state/postgres/testing/site.ts';
export { POSTGRES_SITUATIONS } from '../state/postgres/testing/situations.ts';
export { catalogSchema } from '../state/server/catalog.ts';
export type { Situation } from '../state/store/testing/situations.ts';
export { GOLDEN_APP, GOLDEN_APP_RELEASES, GOLDEN_DATA_RELEASES, GOLDEN_RELEASES, goldenDirectory } from './golden.ts';
