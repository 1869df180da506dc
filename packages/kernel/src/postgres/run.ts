import { basename } from 'node:path';
import { backgroundWork } from '../helper/background.ts';
import { runToEnd } from '../programs/run.ts';

/** Room for the table of contents of a dump with about a million objects. */
const OUTPUT_LIMIT_BYTES = 128 * 1024 * 1024;
export const STDERR_LIMIT = 4_000;
export const PROGRAM_DEADLINE_MS: number = 6 * 3_600_000;

/** The error output of a PostgreSQL program that failed. */
export class PostgresError extends Error {}

export interface ProgramRun {
  /** libpq's variables, such as `PGHOST`. They name the database, so that no password is an argument. */
  readonly variables?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
  /** How long the program may run. With 0, there is no limit. */
  readonly deadlineMs?: number;
}

/** The arguments that make a program connect as its variables say. */
export const CONNECT: readonly string[] = ['--no-password', '--dbname=postgresql://'];

/** PostgreSQL's programs inherit nothing from Idunn's environment. */
export const environmentOf = ({ variables }: ProgramRun): NodeJS.ProcessEnv => ({
  PATH: '/usr/bin:/bin',
  LC_ALL: 'C.UTF-8',
  PGTZ: 'UTC',
  PGCONNECT_TIMEOUT: '10',
  PGAPPNAME: 'idunn',
  ...variables,
});

/** Runs one program to its end, and returns its output. Throws `PostgresError` with the start of its error output. */
export async function runProgram(program: string, argv: readonly string[], run: ProgramRun = {}): Promise<string> {
  const { signal, deadlineMs = PROGRAM_DEADLINE_MS } = run;
  const { error, stdout, stderr } = await runToEnd(program, argv, {
    env: environmentOf(run),
    signal,
    ...(deadlineMs !== 0 && { limitMs: deadlineMs }),
    limitBytes: OUTPUT_LIMIT_BYTES,
    onSpawn: (child) => backgroundWork.getStore()?.addChild(child),
  });
  if (error === null) return stdout;
  throw new PostgresError(stderr.trim().slice(0, STDERR_LIMIT) || `${basename(program)}: ${error.message}`);
}

export interface DumpRun extends ProgramRun {
  readonly file: string;
  /** More arguments for the program. */
  readonly argv?: readonly string[];
}

/** Writes one snapshot of a database to a file in the custom format. Throws `PostgresError`. */
export async function dump(pgDump: string, { file, argv = [], ...run }: DumpRun): Promise<void> {
  await runProgram(pgDump, [...CONNECT, '--format=custom', `--file=${file}`, ...argv], run);
}
