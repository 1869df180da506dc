export { CopyingMachine, markOf } from '../copies/testing/machine.ts';
export { DatabaseCopier } from '../database-copies/driver.ts';
export { readCarried } from '../packages/carried.ts';
export { cleanBucket } from '../packages/collect.ts';
export { downloadCommit } from '../packages/commits.ts';
export { buildBucketOf } from '../packages/encrypted.ts';
export { fetchManifest } from '../packages/fetch.ts';
export { blobsOf, downloadImages } from '../packages/images.ts';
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
