export { lostBecause, stands } from '../helper/testing/stands.ts';
