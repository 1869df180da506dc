// Released as `@idunn/drivers/copies`.
export * from '@idunn/replication/copies';
