export { isForeignRole, newAdmin } from './admin.ts';
export { findServer, runAsOwner } from './local-server.ts';
