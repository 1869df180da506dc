import { NAME, readable, type Statement, unquoted } from './script.ts';

/** What a script says about one of its databases. Names and statements are bytes, as in the script. */
export interface Outline {
  /** The database's name. It is `null` if the script does not say, as in a plain dump without `--create`. */
  name: string | null;
  owner: string | null;
  /** The options of its `CREATE DATABASE` that decide encoding and locale, by name. */
  origin: Readonly<Record<string, string>>;
  /** The database's settings, whose values are SQL. One with a role applies to that role's sessions. */
  readonly settings: { readonly role: string | null; readonly name: string; readonly value: string }[];
  readonly objectOwners: Set<string>;
  readonly schemas: string[];
  readonly extensions: string[];
  hasTables: boolean;
}

const pattern = (source: string): RegExp =>
  new RegExp(
    source.replaceAll(' ', '\\s+').replaceAll('@', () => NAME),
    'is',
  );
const CONNECT = pattern(String.raw`^\\(?:c|connect) (?:-reuse-previous=on "dbname='(.*)'"|(@))`);
const CREATED = pattern('^CREATE DATABASE (@)(.*)');
const SCHEMA = pattern('^CREATE SCHEMA (@)');
const OWNED = pattern('^ALTER DATABASE (@) OWNER TO (@)$');
const SETTING = pattern(String.raw`^ALTER (?:ROLE (@) )?(?:(?:IN )?DATABASE (@) )?SET (@(?:\.@)*) (?:TO|=) (.*)`);
export const OWNER_TO: RegExp = pattern('^ALTER (.*[^,\\s]) OWNER TO (@)$');
export const EXTENSION: RegExp = pattern('^CREATE EXTENSION (?:IF NOT EXISTS )?(@)(?: (?:WITH )?SCHEMA (@))?');
const ORIGIN = /\b(ENCODING|LOCALE_PROVIDER|(?:ICU_|BUILTIN_)?LOCALE|LC_COLLATE|LC_CTYPE|ICU_RULES) = ('[^'\\]*'|\w+)/g;
/** The meta-commands that only steer psql itself. */
const HARMLESS = /^\\(?:(?:un)?restrict|encoding|echo|set\s+ON_ERROR_STOP|timing)\b/;

/** The database to which a statement turns, if it is a `\connect`. */
export function connectsTo(text: string): string | undefined {
  const [, quoted, name] = CONNECT.exec(text) ?? [];
  // Unlike SQL, psql keeps the case of this name.
  return quoted?.replace(/\\(.)|"(")/g, '$1$2') ?? (name?.startsWith('"') ? unquoted(name) : name);
}

/**
 * Reads a whole script before anything is loaded, and describes the database to load. Of several with tables, as
 * `pg_dumpall` writes them, that is the one named like `wanted`. Throws if the script cannot be loaded.
 */
export async function outlineOf(statements: AsyncIterable<Statement>, wanted: string): Promise<Outline> {
  const outlines = new Map<string | null, Outline>();
  const of = (name: string | null): Outline => {
    const empty = { name, owner: null, origin: {}, settings: [], schemas: [], extensions: [], hasTables: false };
    return outlines.get(name) ?? (outlines.set(name, { ...empty, objectOwners: new Set() }).get(name) as Outline);
  };
  const ofRoles: Outline['settings'] = [];
  let current = of(null);
  for await (const { text } of statements) {
    const next = connectsTo(text);
    if (next !== undefined) current = of(next);
    else if (text.startsWith('\\') && !HARMLESS.test(text))
      throw new Error(`it has psql’s command ${readable(/^\S{1,20}/.exec(text)?.[0] ?? '')}, and Idunn runs only SQL`);
    current.hasTables ||= /^CREATE\s+(?:UNLOGGED\s+)?TABLE\s/i.test(text);
    const [, created, options = ''] = CREATED.exec(text) ?? [];
    if (created)
      of(unquoted(created)).origin = Object.fromEntries([...options.matchAll(ORIGIN)].map((m) => m.slice(1)));
    const [[, owned, owner], [, what, objectOwner]] = [OWNED.exec(text) ?? [], OWNER_TO.exec(text) ?? []];
    if (owned && owner) of(unquoted(owned)).owner = unquoted(owner);
    else if (objectOwner && !/^(?:SCHEMA public$|EVENT |SUBSCRIPTION )/.test(what ?? ''))
      current.objectOwners.add(unquoted(objectOwner));
    const [, role, database, name, value = ''] = SETTING.exec(text) ?? [];
    const settings = database ? of(unquoted(database)).settings : ofRoles;
    if (name) settings.push({ role: role ? unquoted(role) : null, name, value });
    const [, schema] = SCHEMA.exec(text) ?? [];
    if (schema) current.schemas.push(unquoted(schema));
    const [, extension] = EXTENSION.exec(text) ?? [];
    if (extension) current.extensions.push(unquoted(extension));
  }
  const used = [...outlines.values()].filter(({ name, hasTables }) => hasTables && name !== 'template1');
  const named = used.find(({ name }) => name?.replaceAll('_', '-') === wanted.replaceAll('_', '-'));
  if (used.length > 1 && named === undefined) {
    const names = readable(used.map(({ name }) => name ?? 'an unnamed one').join(', '));
    throw new Error(`it holds several databases (${names}) and none is named ${wanted}, so dump only one, by pg_dump`);
  }
  const chosen = named ?? used[0] ?? current;
  // The order in which the server lets one setting override another.
  const [general, special] = [chosen.settings.filter(({ role }) => !role), chosen.settings.filter(({ role }) => role)];
  return { ...chosen, settings: [...general, ...ofRoles, ...special] };
}
