export {
  LITESTREAM,
  MINIO,
  type Minio,
  type MinioOptions,
  NO_LITESTREAM,
  NO_MINIO,
  startMinio,
} from '@idunn/replication/testing';
