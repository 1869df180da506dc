export { journalPath } from '../state/persister.ts';
export * from './backend.ts';
export * from './client.ts';
export * from './contract.ts';
export * from './draw.ts';
export { compareParsers } from './parsers/compare.ts';
