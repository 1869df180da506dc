export { deleteState, stateEntries } from './delete-state.ts';
export type * from './port.ts';
export type * from './server-port.ts';
export { loginsOf, type ServerStores, serverFor, storesFor } from './stores.ts';
