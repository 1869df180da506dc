// An entry point of its own, for helper processes, which must start quickly.
export * from '@idunn/schemas/traits';
