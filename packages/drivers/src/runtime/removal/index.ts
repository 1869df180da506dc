export { removeActivations } from './activations.ts';
export { gitCachesOf } from './git-caches.ts';
export { removeFleetGroups } from './groups.ts';
