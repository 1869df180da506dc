export { mysqlDatabaseAt } from './mysql.ts';
export { type FleetOptions, fleetOperations } from './operations.ts';
export { postgresClients } from './programs.ts';
