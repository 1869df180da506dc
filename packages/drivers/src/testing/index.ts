export { CopyingMachine, given, markOf, until } from '../copies/testing/machine.ts';
export { DatabaseCopier } from '../database-copies/driver.ts';
export { bench as gitBench, STAGE as GIT_STAGE } from '../git/testing/bench.ts';
export { NO_SSHD, smartServer, sshServer } from '../git/testing/git-servers.ts';
export { certificates as LOCALHOST_CERTIFICATE } from '../git/testing/https-origin.ts';
export { TestRepository } from '../git/testing/repository.ts';
export { lostBecause, stands } from '../helper/testing/stands.ts';
export { bootId, linked, ObserverFixture, until as untilObserved } from '../observer-link/testing/observer-process.ts';
export {
  LITESTREAM,
  MINIO,
  type Minio,
  type MinioOptions,
  NO_LITESTREAM,
  NO_MINIO,
  startMinio,
} from '../s3/testing/minio.ts';
export { type HeldRequest, ignoring, s3Error, startProxy } from '../s3/testing/proxy.ts';
export { supervisorContract } from '../supervisor/testing/contract.ts';
export { managerContract } from '../supervisor/testing/manager-contract.ts';
export { GOLDEN_APP, GOLDEN_RELEASES, goldenDirectory } from './golden.ts';
