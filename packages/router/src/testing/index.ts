export { journalPath } from '../state/keeper.ts';
export * from './backend.ts';
export * from './client.ts';
export * from './contract.ts';
export * from './draw.ts';
export { compareParsers } from './parsers/compare.ts';
