// Keeps the released path `@idunn/client/schemas` working.
export * from '@idunn/schemas';
