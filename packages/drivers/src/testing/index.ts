export { lostBecause, stands } from '../helper/testing/stands.ts';
export { supervisorContract } from '../supervisor/testing/contract.ts';
