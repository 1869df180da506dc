// Released as `@idunn/drivers/file-copies`.
export * from '@idunn/replication/file-copies';
