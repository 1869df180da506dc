export { withRegion } from './behind.ts';
export { createHaproxyDriver, type HaproxyDriver } from './driver.ts';
export { tryHaproxy } from './trial.ts';
