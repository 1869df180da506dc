// Keeps the released path `@idunn/client/init` working.
export * from '@idunn/init';
