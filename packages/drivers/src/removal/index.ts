export { removeActivations } from './activations.ts';
export { removeFleetGroups } from './groups.ts';
export { deleteState, stateEntries } from './state.ts';
