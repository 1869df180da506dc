export {
  CONNECT,
  type DumpRun,
  dump,
  liken,
  originOf,
  PostgresError,
  type ProgramRun,
  runProgram,
  type TextSession,
} from '@idunn/kernel/postgres';
export { contentsOf, type LoadRun, load } from './dump.ts';
