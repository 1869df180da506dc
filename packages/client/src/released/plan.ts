// Keeps the released path `@idunn/client/plan` working.
export * from '@idunn/schemas/plan';
