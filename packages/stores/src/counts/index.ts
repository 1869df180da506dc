export { compareLooks, compareReadings, joinCounts, NO_COUNTS } from './compare.ts';
export { type DatabaseEngine, isPassingFolder } from './names.ts';
export { type DataRoot, lookAtRoot, type RootLook } from './root.ts';
export { COUNTING, firstRowsOf, ROW_LIMIT, readingsOf, type ServerTable } from './server-rows.ts';
export { type PlaceReading, TABLE_LIMIT } from './tally.ts';
