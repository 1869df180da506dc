// Released as `@idunn/drivers/machine-end`.
export * from '@idunn/replication/machine-end';
