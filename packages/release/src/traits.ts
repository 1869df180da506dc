// The traits now live in `@idunn/config`. This entry point stays because it was released before they moved.
export * from '@idunn/config/traits';
