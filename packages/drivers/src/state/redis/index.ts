export { redisSnapshot } from './snapshot.ts';
