// Dumps a whole PostgreSQL cluster into a file and makes a new one from that, or rebuilds a cluster's indexes.
import { createWriteStream } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { fileChunks } from '@idunn/kernel/helper';
import { z } from 'zod';
import type { RunInContainer } from './containers.ts';
import { makeLoadable } from './dump-file.ts';
import { changedLibraries, type LibraryChange } from './libraries.ts';
import {
  CLUSTER_FACTS,
  CREATE_CLUSTER,
  OPEN_DATABASES,
  OWN_FILES,
  PRINT_LOGIN,
  REINDEX,
  START_SERVER,
} from './scripts.ts';

/** psql runs with terse errors, so that no message quotes a row of data. */
const PSQL = ['psql', '--no-psqlrc', '--quiet', '--set=ON_ERROR_STOP=1', '--set=VERBOSITY=terse'];
/** Without `--clean`, the databases postgres and template1 would lose their settings, grants and locales. */
const DUMP = ['pg_dumpall', '--clean', '--if-exists', '--quote-all-identifiers'];
const STOP = ['pg_ctl', 'stop', '--wait', '--mode=fast', '--timeout=3600'];
const SYNC = ['initdb', '--sync-only'];
const NO_ARCHIVE = ['-c', 'archive_mode=off'];
/** The server keeps its log files until it can archive them again, so that the archive gets no gap. */
const ARCHIVE_LATER = ['-c', 'archive_command='];
const LOADED = 'idunn-loaded';
/**
 * The connection settings of an upgrade. They override the service's variables, and the settings of its roles and
 * databases.
 */
const CONNECTION = {
  PGHOST: '127.0.0.1',
  PGPORT: '5432',
  PGDATABASE: 'template1',
  PGSSLMODE: 'disable',
  PGOPTIONS: '-c default_transaction_read_only=off -c statement_timeout=0 -c log_statement=none',
};

const locale = z.string().nullish();
const factsSchema = z.object({
  superuser: z.string(),
  hasChecksums: z.boolean(),
  encoding: z.string(),
  template: z.object({
    datcollate: z.string(),
    datctype: z.string(),
    datlocprovider: z.string().optional(),
    daticulocale: locale,
    datlocale: locale,
  }),
  obstacles: z.array(z.string()),
});
type DumpedCluster = z.infer<typeof factsSchema>;

interface ClusterWork {
  readonly server: RunInContainer;
  /** The server's own options, which may load the libraries of extensions. */
  readonly options: readonly string[];
  readonly file: string;
}

const script = (text: string, ...args: readonly string[]): readonly string[] => ['sh', '-ec', text, 'sh', ...args];

/** Runs commands as the server's user, and connects them as `role`. */
async function asOwner(server: RunInContainer, role: string): Promise<RunInContainer> {
  const isRoot = (await server(['id', '-u'])) === '0';
  if (isRoot) await server(script(OWN_FILES));
  const login = { ...(isRoot && { user: 'postgres' }), variables: { ...CONNECTION, PGUSER: role } };
  return (argv, options) => server(argv, { ...login, ...options });
}

/**
 * Dumps the cluster with the new version's pg_dumpall in `client`. Only the new version knows what has changed between
 * the two, such as the default privileges.
 */
export async function dumpCluster(
  { server, options, file }: ClusterWork,
  client: RunInContainer,
): Promise<DumpedCluster> {
  const role = await server(script(PRINT_LOGIN));
  const run = await asOwner(server, role);
  await run(script(START_SERVER, ...options, ...NO_ARCHIVE));
  const facts = factsSchema.parse(JSON.parse(await run([...PSQL, '--no-align', '--tuples-only', '-c', CLUSTER_FACTS])));
  if (facts.obstacles.length > 0) throw new Error(`a dump cannot carry ${facts.obstacles.join(', ')}`);
  await client(DUMP, {
    variables: { ...CONNECTION, PGUSER: role },
    read: (output) => pipeline(output, createWriteStream(file, { mode: 0o600 })),
  });
  await makeLoadable(file, facts.superuser);
  return facts;
}

/**
 * Creates a cluster, and loads the dump. The image's entry point does not run, so neither do its init scripts. The
 * files are durable when this returns.
 */
export async function loadCluster({ server, options, file }: ClusterWork, facts: DumpedCluster): Promise<void> {
  const run = await asOwner(server, facts.superuser);
  await run(script(CREATE_CLUSTER, ...initdbOptions(facts)));
  await run(script(START_SERVER, ...options, ...NO_ARCHIVE));
  await runScript(run, ['--dbname=postgres'], fileChunks(file));
  await run(['vacuumdb', '--all', '--analyze-only', '--quiet']);
  await run(STOP);
  await run(SYNC);
}

/** Starts the new image's server on the files, and rebuilds their indexes. The files are durable when this returns. */
export async function reindexCluster(
  { server, options }: Omit<ClusterWork, 'file'>,
  change: LibraryChange,
): Promise<void> {
  const run = await asOwner(server, await server(script(PRINT_LOGIN)));
  await run(script(START_SERVER, ...options, ...ARCHIVE_LATER));
  await rebuildIndexes(run, change);
  await run(STOP);
  await run(SYNC);
}

/** Rebuilds the indexes that a change of libraries may have broken, in every database of a running server. */
export async function rebuildIndexes(run: RunInContainer, change: LibraryChange): Promise<void> {
  const providers = changedLibraries(change).map((library) => ({ libc: 'c', icu: 'i' })[library]);
  const names = await run([...PSQL, '--no-align', '--tuples-only', '-c', OPEN_DATABASES]);
  for (const name of z.array(z.string()).parse(JSON.parse(names))) {
    // Quote the name, because psql would take one with `=` for a list of settings.
    const database = `--dbname=dbname='${name.replaceAll(/['\\]/g, '\\$&')}'`;
    await runScript(run, [database, `--set=providers=${providers.join('')}`], Readable.from([Buffer.from(REINDEX)]));
  }
}

async function runScript(
  run: RunInContainer,
  options: readonly string[],
  text: AsyncIterable<Uint8Array>,
): Promise<void> {
  async function* input(): AsyncGenerator<Uint8Array> {
    yield* text;
    yield Buffer.from(`\\echo ${LOADED}\n`);
  }
  // Check for the end mark, because psql also exits with 0 if its input ends early.
  const output = await run([...PSQL, ...options, '--output=/dev/null'], { input: input() });
  if (!output.endsWith(LOADED)) throw new Error('psql did not get all of its input');
}

function initdbOptions({ superuser, hasChecksums, encoding, template }: DumpedCluster): readonly string[] {
  const provider = { i: 'icu', b: 'builtin' }[template.datlocprovider ?? ''];
  const ofProvider = template.datlocale ?? template.daticulocale;
  return [
    `--username=${superuser}`,
    `--encoding=${encoding}`,
    `--lc-collate=${template.datcollate}`,
    `--lc-ctype=${template.datctype}`,
    ...(provider === undefined ? [] : [`--locale-provider=${provider}`, `--${provider}-locale=${ofProvider}`]),
    ...(hasChecksums ? ['--data-checksums'] : []),
  ];
}
