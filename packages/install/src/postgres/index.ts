export { isForeignRole, newAdmin } from './admin.ts';
export { findServer, hasLocalServer, runAsOwner } from './local-server.ts';
