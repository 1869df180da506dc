export { contentsOf, type DumpRun, dump, type LoadRun, load } from './dump.ts';
export { liken, originOf, type TextSession } from './likeness.ts';
export { CONNECT, PostgresError, type ProgramRun, runProgram } from './run.ts';
