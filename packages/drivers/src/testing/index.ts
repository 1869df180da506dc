export { bench as gitBench, STAGE as GIT_STAGE } from '../build/git/testing/bench.ts';
export { NO_SSHD, smartServer, sshServer } from '../build/git/testing/git-servers.ts';
export { certificates as LOCALHOST_CERTIFICATE } from '../build/git/testing/https-origin.ts';
export { TestRepository } from '../build/git/testing/repository.ts';
export { CopyingMachine, given, markOf, until } from '../replication/copies/testing/machine.ts';
export { DatabaseCopier } from '../replication/database-copies/driver.ts';
export {
  LITESTREAM,
  MINIO,
  type Minio,
  type MinioOptions,
  NO_LITESTREAM,
  NO_MINIO,
  startMinio,
} from '../replication/s3/testing/minio.ts';
export { type HeldRequest, ignoring, s3Error, startProxy } from '../replication/s3/testing/proxy.ts';
export {
  bootId,
  linked,
  ObserverFixture,
  until as untilObserved,
} from '../runtime/observer-link/testing/observer-process.ts';
export { supervisorContract } from '../runtime/supervisor/testing/contract.ts';
export { managerContract } from '../runtime/supervisor/testing/manager-contract.ts';
export { lostBecause, stands } from '../system/helper/testing/stands.ts';
export { GOLDEN_APP, GOLDEN_RELEASES, goldenDirectory } from './golden.ts';
