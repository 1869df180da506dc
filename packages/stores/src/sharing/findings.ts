// Finds out whether two builds can use a service's SQLite databases at once, by their journal modes and schemas.

import type { StateContract, StateStore } from '@idunn/config';
import { type CopyContext, runProgram } from '@idunn/kernel/helper';
import type { RunsAs } from '@idunn/system/user/setpriv';
import { compareCatalogs } from '../server/compare.ts';
import type { SqliteCatalog } from './sqlite-catalog.ts';

const INSPECTOR = new URL(import.meta.url.endsWith('.ts') ? './inspector.ts' : './inspector.js', import.meta.url);
/** The limit on the inspector's answer, which is enough for schemas with 100,000 columns. */
const ANSWER_LIMIT = 16 * 1_024 ** 2;
const NO_TABLES: SqliteCatalog = { tables: [], enums: [], others: [] };

export interface InspectorOrders {
  readonly root: string;
  readonly stores: readonly StateStore[];
  /**
   * Also read the schemas, which is only for a copy. Of live files, the inspector reads a few bytes, and takes no lock
   * (I7).
   */
  readonly readsSchemas?: true;
  /** Databases that were found earlier. The search of a large store may miss them now. */
  readonly known?: readonly string[];
  readonly as?: RunsAs;
}

export interface InspectedDatabase {
  /** The database's path, relative to the root. */
  readonly path: string;
  readonly mode: 'wal' | 'journal' | 'encrypted';
  readonly catalog?: SqliteCatalog;
}

export type InspectorAnswer =
  | { readonly kind: 'inspected'; readonly databases: readonly InspectedDatabase[] }
  | { readonly kind: 'failed'; readonly because: string };

export interface SharingFindings {
  readonly changes: readonly string[];
  /** Why the running build may fail on the new schema. */
  readonly breaks: readonly string[];
  /** Why two builds cannot use the files at once, whatever their schemas; `null` if they can. */
  readonly unshared: string | null;
}

const inspect = (orders: InspectorOrders, context: CopyContext): Promise<InspectorAnswer> =>
  runProgram<InspectorAnswer>(INSPECTOR, orders, { ...context, answerLimit: ANSWER_LIMIT });

const databasesOf = (answer: InspectorAnswer): readonly InspectedDatabase[] =>
  answer.kind === 'failed' ? [] : answer.databases;

/**
 * Why two builds cannot share the databases, or `null`. Outside WAL mode, one build's readers and the other's writers
 * lock each other out. A database that cannot be checked is not shared (I10).
 */
function whyUnshared(answer: InspectorAnswer, when = ''): string | null {
  if (answer.kind === 'failed') return `Idunn cannot read the databases${when}: ${answer.because}`;
  const notInWal = answer.databases.find(({ mode }) => mode !== 'wal');
  if (notInWal === undefined) return null;
  return notInWal.mode === 'encrypted'
    ? `${notInWal.path} is encrypted, so Idunn cannot check it`
    : `${notInWal.path} is not in WAL mode${when} (PRAGMA journal_mode = WAL sets it)`;
}

export const whyLiveUnshared = async ({ root, stores }: StateContract, context: CopyContext): Promise<string | null> =>
  whyUnshared(await inspect({ root, stores }, context));

type InspectedCopy = { readonly path: string; readonly runs: RunsAs | null };

/** Inspects as the program's user, except in a range of ids, whose users cannot read each other's files. */
function ordersFor({ path, runs }: InspectedCopy, stores: readonly StateStore[]): InspectorOrders {
  return { root: path, stores, readsSchemas: true, ...(runs !== null && runs.range === undefined && { as: runs }) };
}

/** Call this before a program runs on the copy. The returned function says how that has changed the schemas. */
export async function watchForMigration(
  { stores }: StateContract,
  copy: InspectedCopy,
  context: CopyContext,
): Promise<() => Promise<Omit<SharingFindings, 'unshared'>>> {
  const orders = ordersFor(copy, stores);
  const before = databasesOf(await inspect(orders, context)).filter(({ catalog }) => catalog?.tables.length);
  const known = before.map(({ path }) => path);
  return async () => {
    if (known.length === 0) return { changes: [], breaks: [] };
    const after = databasesOf(await inspect({ ...orders, stores: [], known }, context));
    return compareDatabases(before, after);
  };
}

/**
 * Reads the schemas of a copy on which no program has run. Call the returned function after the new version has run. It
 * compares the schemas before and after, and checks the journal modes of the live files and of the copy.
 */
export async function watchSchemas(
  { root, stores }: StateContract,
  copy: InspectedCopy,
  context: CopyContext,
): Promise<(isChanged: boolean) => Promise<SharingFindings>> {
  const live = await inspect({ root, stores }, context);
  const known = databasesOf(live).map(({ path }) => path);
  const orders = { ...ordersFor(copy, stores), known };
  const before = await inspect(orders, context);
  const missing = known.find((path) => !databasesOf(before).some((database) => database.path === path));

  return async (isChanged) => {
    const after = isChanged ? await inspect(orders, context) : before;
    const whyUnreadable = before.kind === 'failed' ? whyUnshared(before, ' of the copy') : null;
    const whyIncomplete =
      missing === undefined ? null : `the copy lacks ${missing}, so Idunn cannot compare its schema`;
    const whyUnsharedAfter =
      isChanged || after.kind === 'failed' ? whyUnshared(after, ' after the new version has run') : null;
    const isRead = before.kind === 'inspected' && after.kind === 'inspected';
    const compared = isRead ? compareDatabases(before.databases, after.databases) : { changes: [], breaks: [] };
    return { ...compared, unshared: whyUnshared(live) ?? whyUnreadable ?? whyIncomplete ?? whyUnsharedAfter };
  };
}

function compareDatabases(before: readonly InspectedDatabase[], after: readonly InspectedDatabase[]) {
  const paths = [...new Set([...before, ...after].map(({ path }) => path))];
  const compared = paths.map((path) => {
    const catalogIn = (databases: readonly InspectedDatabase[]) =>
      databases.find((database) => database.path === path)?.catalog ?? NO_TABLES;
    const { changes, breaks } = compareCatalogs(catalogIn(before), catalogIn(after));
    const withPath = (text: string): string => (paths.length === 1 ? text : `${text} in ${path}`);
    return { changes: changes.map(withPath), breaks: breaks.map(withPath) };
  });
  return { changes: compared.flatMap(({ changes }) => changes), breaks: compared.flatMap(({ breaks }) => breaks) };
}
