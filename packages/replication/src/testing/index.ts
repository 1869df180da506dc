export { CopyingMachine, markOf } from '../copies/testing/machine.ts';
export { DatabaseCopier } from '../database-copies/driver.ts';
export { cleanBucket } from '../packages/collect.ts';
export { fetchManifest } from '../packages/fetch.ts';
export { importSecrets } from '../packages/secrets.ts';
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
