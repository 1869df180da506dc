export { identifier, inSession, literal, orRefusal, SqlError } from './connection.ts';
export { libpqVariables } from './dump.ts';
export { lostByDump } from './dump-losses.ts';
export { type HostLease, withPostgres } from './lease.ts';
export { databaseOf } from './names.ts';
export type * from './port.ts';
export { findPrograms, majorOf } from './programs.ts';
export type { DatabaseDeps } from './rehearsal/source.ts';
export { TemporaryServers } from './rehearsal/temporary-server.ts';
