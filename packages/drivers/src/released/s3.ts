// Released as `@idunn/drivers/s3`.
export * from '@idunn/replication/s3';
