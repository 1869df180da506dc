import { mkdtemp, rmdir, unlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CONNECT, type DumpRun, PostgresError, runProgram } from '@idunn/kernel/postgres';

export interface LoadRun extends DumpRun {
  /** Chooses among the entries of `contentsOf`. Without it, all are loaded. */
  readonly keeps?: (entry: string) => boolean;
}

/** The ids at the start of a line of `pg_restore --list`. */
const IDS = /^\d+; \d+ \d+ /;
/**
 * Entries that a load skips. Every database already has the schema `public`. That schema and the extensions may belong
 * to a superuser, and then only a superuser may comment on them.
 */
const NOT_THE_OWNERS = /^(?:COMMENT - EXTENSION |COMMENT - SCHEMA public |SCHEMA - public )/;
/**
 * These options leave out what belongs to the source's server. A subscription would also make the copy read from its
 * publisher.
 */
const PORTABLE = ['--no-owner', '--no-privileges', '--no-tablespaces', '--no-subscriptions'];
/** `pg_restore` 17 and newer begin with this setting, which older servers lack. */
const UNKNOWN_SETTING = 'SET transaction_timeout = 0;';

const linesOf = async (pgRestore: string, run: DumpRun): Promise<readonly string[]> =>
  (await runProgram(pgRestore, ['--list', run.file], run)).split('\n').filter((line) => IDS.test(line));

/** The objects of a dump, each as `KIND SCHEMA NAME OWNER`, such as `TABLE DATA public orders shop`. */
export const contentsOf = async (pgRestore: string, run: DumpRun): Promise<readonly string[]> =>
  (await linesOf(pgRestore, run)).map((line) => line.replace(IDS, ''));

/**
 * Loads a dump into a new database. The objects belong to the role that loads them. Throws `PostgresError`, and then
 * leaves a part of the dump in the database.
 */
export async function load(pgRestore: string, run: LoadRun): Promise<void> {
  const { file, argv = [], keeps = () => true } = run;
  const isLoaded = (entry: string): boolean => !NOT_THE_OWNERS.test(entry) && keeps(entry);
  const lines = (await linesOf(pgRestore, run)).filter((line) => isLoaded(line.replace(IDS, '')));
  const directory = await mkdtemp(join(tmpdir(), 'idunn-load-'));
  const list = join(directory, 'list');
  await writeFile(list, lines.join('\n'));
  const restore = (...more: readonly string[]): Promise<unknown> =>
    runProgram(pgRestore, [...CONNECT, ...PORTABLE, `--use-list=${list}`, ...argv, ...more, file], run);
  try {
    await restore('--exit-on-error');
  } catch (error) {
    if (!(error instanceof PostgresError && error.message.endsWith(UNKNOWN_SETTING))) throw error;
    await restore().catch(({ message }: PostgresError) => {
      const rest = message.replace(error.message, '').trim();
      if (rest !== 'pg_restore: warning: errors ignored on restore: 1') throw new PostgresError(rest);
    });
  } finally {
    await unlink(list);
    await rmdir(directory);
  }
}
