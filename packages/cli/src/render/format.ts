export * from '@idunn/client/words';
