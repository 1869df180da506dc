export { likelyCause } from './likely-cause.ts';
export * from './report-rows.ts';
export * from './stages.ts';
export * from './step-text.ts';
export * from './steps.ts';
