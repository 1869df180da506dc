import { posix } from 'node:path';
import { z } from 'zod';
import { yamlOrNone } from '../../declared/documents.ts';
import { declaredOf } from '../../declared/index.ts';
import { evidence, type Facts, textOf } from '../../facts.ts';
import { findDependency } from '../../guess/dependencies.ts';
import { holdsFiles, inTree } from '../../guess/state.ts';
import { serverDoubt, serverSigns } from '../../guess/state-signs.ts';
import type { Wishes } from '../../model.ts';
import { noUploads, postgresSign } from '../../postgres/database.ts';
import { emptyState, type SettingsState, withStore } from '../settings-state.ts';
import { type DatabaseEntry, isPostgres, type RailsDatabase, railsDatabase, urlVariable } from './postgres.ts';

const DATABASES = 'config/database.yml';
const Table = z.record(z.string(), z.unknown());
const Text = z.string().nullish();
const Database = z.object({ adapter: Text, database: Text, url: Text, host: Text });
const Service = z.object({ service: z.string(), root: z.string().optional() });
/** Matches code that uses Active Storage. Its configuration proves nothing, because every new project has one. */
const ATTACHES = /^[^#\n]*\b(?:has_(?:one|many)_attached|has_rich_text|active_storage_blobs)\b/m;
/** Other gems for uploads, and where they usually keep them. */
const UPLOADERS = [
  [/^(?:kt-)?paperclip$/, 'public/system'],
  [/^(?:carrierwave|shrine)$/, 'public/uploads'],
] as const;
const PAPERCLIP_PATH = /["']:rails_root\/(?!public\/?:)(\w[\w/-]*)\/[:#]/;
const SERVERS: Readonly<Record<string, string>> = { postg: 'PostgreSQL', mysql: 'MySQL', trilogy: 'MySQL' };

/** The production settings, without comments. */
export const productionSettings = (facts: Facts): string =>
  ['config/application.rb', 'config/environments/production.rb']
    .map((path) => (textOf(facts, path) ?? '').replaceAll(/^\s*#.*/gm, ''))
    .join('\n');

/** Approximates an ERB tag without running it: a path below Rails.root, `$NAME` for a variable, or just `$`. */
function erbValue(code: string): string {
  const variable = /\bENV\s*(?:\[|\.fetch\s*\(?)\s*["'](\w+)/.exec(code)?.[1];
  if (variable !== undefined || !code.includes('Rails.root')) return `$${variable ?? ''}`;
  return posix.join('.', ...[...code.matchAll(/["']([^"']*)["']/g)].map(([, part = '']) => part));
}

/** Parses a YAML file with ERB tags. Returns `null` if it is not valid YAML once the tags are replaced. */
function yamlOf(facts: Facts, path: string): Readonly<Record<string, unknown>> | null {
  const text = (textOf(facts, path) ?? '')
    .replaceAll(/<%=\s*Rails\.env\s*%>/g, 'production')
    .replaceAll(/<%=([^]*?)%>/g, (_, code: string) => erbValue(code))
    .replaceAll(/<%[^]*?%>/g, '');
  return Table.safeParse(yamlOrNone(text)[0]).data ?? null;
}

/** The section for production, if its ERB chooses among databases. */
function conditionalSection(facts: Facts): string | null {
  const section = /^production:[^]*?(?=^\w|$(?![^]))/m.exec(textOf(facts, DATABASES) ?? '')?.[0] ?? '';
  return /<%-? *(?:els|when)[^]*(?:adapter|<<):/.test(section) ? section : null;
}

/** Lists the databases of production. That section has either one database, or a table of them by name. */
function databasesOf(facts: Facts): readonly DatabaseEntry[] {
  const branches = conditionalSection(facts);
  if (branches !== null) {
    const isDeclared = declaredOf(facts).servers.some(({ value }) => value === 'postgres');
    return isDeclared && branches.includes('DATABASE_URL')
      ? [['primary', { adapter: 'postgresql', url: '$DATABASE_URL' }]]
      : [];
  }
  const production = Table.safeParse(yamlOf(facts, DATABASES)?.['production']).data;
  if (production === undefined) return [];
  const areNamed = Object.values(production).every((value) => Table.safeParse(value).success);
  return Object.entries(areNamed ? production : { primary: production }).flatMap(([name, value]): DatabaseEntry[] => {
    const { data } = Database.safeParse(value);
    // If ERB chooses among adapters and the app shows signs of PostgreSQL, the URL is taken to be PostgreSQL's.
    if (
      data?.url?.startsWith('$') &&
      /<%-? *elsif/.test(textOf(facts, DATABASES) ?? '') &&
      postgresSign(facts) !== null
    )
      return [[name, { adapter: 'postgresql', url: data.url }] as const];
    return data === undefined ? [] : [[name, data] as const];
  });
}

const isSqlite = ([, { adapter, url }]: DatabaseEntry): boolean => (adapter ?? url ?? '').includes('sqlite');

/** The PostgreSQL databases of production, if Idunn can manage them. */
export function railsPostgres(facts: Facts, { postgres }: Wishes): RailsDatabase | null {
  const entries = databasesOf(facts).filter((entry) => !isSqlite(entry));
  const arePostgres = entries.every(
    (entry) => isPostgres(entry) || (!entry[1].adapter && postgresSign(facts) !== null),
  );
  return postgres !== false && arePostgres ? railsDatabase(entries, `${DATABASES} names it`, postgres === true) : null;
}

/** The databases of config/database.yml and the files of Active Storage, in production. */
export function railsState(facts: Facts, hasPostgres: boolean): SettingsState & { readonly migrates: boolean } {
  const state = emptyState();
  const servers = new Map<string, string>();
  const addDirectory = (mount: string, because: string, isGuess = false) =>
    withStore(
      state,
      { kind: 'files', path: posix.basename(mount), mount, ...(isGuess && { guess: because }) },
      because,
    );

  const uploads = activeStorageRoot(facts);
  const databases = databasesOf(facts);
  const attaches = facts.texts.some(({ text }) => ATTACHES.test(text));
  const areUploadsGuessed = !attaches && !databases.some(isSqlite);
  const needsNoFiles = hasPostgres && !databases.some(isSqlite) && !attaches;
  if (uploads !== null && needsNoFiles) state.guesses.push(noUploads(`${uploads}/`));
  else if (uploads !== null)
    addDirectory(uploads, 'config/storage.yml keeps the files of Active Storage there', areUploadsGuessed);
  for (const [gem, usual] of UPLOADERS) {
    const { name, where } = findDependency(facts, gem) ?? {};
    const mount = (usual === 'public/system' && evidence(facts.texts, PAPERCLIP_PATH)?.match[1]) || usual;
    if (name !== undefined && !holdsFiles(facts, mount)) addDirectory(mount, `${where} needs ${name}`, true);
  }

  for (const entry of databases) {
    const [name, { adapter, database, url }] = entry;
    if (!isSqlite(entry)) {
      const server = Object.entries(SERVERS).find(([part]) => (adapter ?? url ?? '').startsWith(part))?.[1];
      if (server !== undefined || serverSigns(facts).length === 0)
        servers.set(server ?? 'database', `${DATABASES} names it`);
      continue;
    }
    const namedPath = inTree((url ?? database ?? '').replace(/^sqlite3:/, ''));
    const path = namedPath ?? `storage/production${name === 'primary' ? '' : `_${name}`}.sqlite3`;
    const because = `${DATABASES} ${namedPath === null ? 'names no file for' : 'names'} the database ${name}`;
    // Active Storage files and further databases end up in the same directory.
    if (path.startsWith('storage/')) addDirectory('storage', because, namedPath === null);
    else withStore(state, { kind: 'sqlite', path: posix.basename(path), mount: path }, because);
    if (namedPath !== null) continue;
    state.variables.push({ name: urlVariable(entry), value: `sqlite3:${path}`, why: because });
  }

  if (databases.length === 0 && conditionalSection(facts) !== null) {
    const what = `${DATABASES} chooses its database by conditions, so init cannot tell which one to keep`;
    state.doubts.push({
      what,
      remedy: 'Name the folder of an SQLite file with --state, or give its URL with idunn env set.',
    });
  } else if (databases.length === 0 && /rails\/all|active_record\/railtie/.test(productionSettings(facts))) {
    state.doubts.push({
      what: `${DATABASES} is not committed, or shows no database for production`,
      remedy: 'Commit it and run idunn init again, or give DATABASE_URL with idunn env set.',
    });
  }
  state.doubts.push(...[...servers].map(([name, because]) => serverDoubt({ name, because })));
  return { ...state, migrates: hasPostgres || (databases.length > 0 && databases.every(isSqlite)) };
}

function activeStorageRoot(facts: Facts): string | null {
  const name = /active_storage\.service\s*=[^\n]*?[:"'](\w+)["')} ]*\r?$/m.exec(productionSettings(facts))?.[1];
  const { data } = Service.safeParse(yamlOf(facts, 'config/storage.yml')?.[name ?? '']);
  return data?.service === 'Disk' ? inTree(data.root ?? '') : null;
}
