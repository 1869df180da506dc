export { bench as gitBench, STAGE as GIT_STAGE } from '../build/git/testing/bench.ts';
export { NO_SSHD, smartServer, sshServer } from '../build/git/testing/git-servers.ts';
export { certificates as LOCALHOST_CERTIFICATE } from '../build/git/testing/https-origin.ts';
export { TestRepository } from '../build/git/testing/repository.ts';
export { BLOB, decompressed } from '../runtime/containers/store/blobs.ts';
export {
  bootId,
  linked,
  ObserverFixture,
  until as untilObserved,
} from '../runtime/observer-link/testing/observer-process.ts';
export { supervisorContract } from '../runtime/supervisor/testing/contract.ts';
export { managerContract } from '../runtime/supervisor/testing/manager-contract.ts';
export {
  GOLDEN_APP,
  GOLDEN_APP_RELEASES,
  GOLDEN_DATA_RELEASES,
  GOLDEN_PROJECT_RELEASES,
  GOLDEN_REGION_PROJECT_RELEASES,
  GOLDEN_RELEASES,
  GOLDEN_RESTIC_RELEASES,
  goldenDirectory,
} from './golden.ts';
