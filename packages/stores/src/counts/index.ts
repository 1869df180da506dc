export { compareLooks, compareReadings, hasFewerFiles, joinCounts, NO_COUNTS, withLowerBefore } from './compare.ts';
export { type Estimate, fromStatistics } from './estimates.ts';
export { type DatabaseEngine } from './names.ts';
export { type DataRoot, filesOf, lookAtRoot, type RootLook } from './root.ts';
export {
  COUNTING,
  FIRST_ROWS_MS,
  firstRowsOf,
  ROW_LIMIT,
  readingsOf,
  SAMPLING,
  type ServerTable,
  withLargeCounted,
} from './server-rows.ts';
export { FULL_COUNT_MS, type PlaceReading, TABLE_LIMIT } from './tally.ts';
