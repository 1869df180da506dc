export { type FilledFile, withDefaults } from './fill.ts';
export { DEFAULTS_NAME } from './set.ts';
