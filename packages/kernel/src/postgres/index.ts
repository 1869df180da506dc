export * from './likeness.ts';
export * from './run.ts';
