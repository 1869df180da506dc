// This entry point was released before the traits moved.
export * from '@idunn/config/traits';
