export { lostBecause, stands } from '../helper/testing/stands.ts';
export { testedMain } from '../helper/testing/tested-main.ts';
export { parseListeners } from '../listener.ts';
export { type StoreBench, storeBench, valuesOf } from '../secrets/testing/store.ts';
export type { NamedWriter } from '../user/access-grants.ts';
export { isShifted } from '../user/shift.ts';
export { letRead } from '../user/state-access.ts';
