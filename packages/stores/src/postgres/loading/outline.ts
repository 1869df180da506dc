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

/** Builds a pattern in which a space stands for any white space, and `@` for an identifier. */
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

/** The database that a `\connect` switches to, or `undefined` for any other statement. */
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
  const outlineFor = (name: string | null): Outline => {
    const outline = outlines.get(name) ?? emptyOutline(name);
    outlines.set(name, outline);
    return outline;
  };
  const roleSettings: Outline['settings'] = [];
  let current = outlineFor(null);
  for await (const { text } of statements) {
    const nextDatabase = connectsTo(text);
    if (nextDatabase !== undefined) current = outlineFor(nextDatabase);
    else if (text.startsWith('\\') && !HARMLESS.test(text))
      throw new Error(`it has psql’s command ${readable(/^\S{1,20}/.exec(text)?.[0] ?? '')}, and Idunn runs only SQL`);
    noteObject(current, text);

    const [, created, options = ''] = CREATED.exec(text) ?? [];
    if (created) {
      const pairs = [...options.matchAll(ORIGIN)].map((match) => match.slice(1));
      outlineFor(unquoted(created)).origin = Object.fromEntries(pairs);
    }

    const [, owned, owner] = OWNED.exec(text) ?? [];
    if (owned && owner) outlineFor(unquoted(owned)).owner = unquoted(owner);
    else noteObjectOwner(current, text);

    const [, role, database, name, value = ''] = SETTING.exec(text) ?? [];
    const settings = database ? outlineFor(unquoted(database)).settings : roleSettings;
    if (name) settings.push({ role: role ? unquoted(role) : null, name, value });
  }

  const chosen = chooseDatabase([...outlines.values()], wanted) ?? current;
  const databaseSettings = chosen.settings.filter(({ role }) => !role);
  const roleInDatabaseSettings = chosen.settings.filter(({ role }) => role);
  // This is the order in which the server lets one setting override another.
  return { ...chosen, settings: [...databaseSettings, ...roleSettings, ...roleInDatabaseSettings] };
}

const emptyOutline = (name: string | null): Outline => ({
  name,
  owner: null,
  origin: {},
  settings: [],
  schemas: [],
  extensions: [],
  hasTables: false,
  objectOwners: new Set(),
});

/** Notes the table, schema or extension that a statement creates. */
function noteObject(outline: Outline, text: string): void {
  outline.hasTables ||= /^CREATE\s+(?:UNLOGGED\s+)?TABLE\s/i.test(text);
  const [, schema] = SCHEMA.exec(text) ?? [];
  if (schema) outline.schemas.push(unquoted(schema));
  const [, extension] = EXTENSION.exec(text) ?? [];
  if (extension) outline.extensions.push(unquoted(extension));
}

/** Notes the owner that a statement gives an object, unless such an object usually belongs to an administrator. */
function noteObjectOwner(outline: Outline, text: string): void {
  const [, object = '', owner] = OWNER_TO.exec(text) ?? [];
  if (owner && !/^(?:SCHEMA public$|EVENT |SUBSCRIPTION )/.test(object)) outline.objectOwners.add(unquoted(owner));
}

/** Chooses among the databases that have tables. Throws if there are several and none is named like `wanted`. */
function chooseDatabase(outlines: readonly Outline[], wanted: string): Outline | undefined {
  const withTables = outlines.filter(({ name, hasTables }) => hasTables && name !== 'template1');
  const matching = withTables.find(({ name }) => name?.replaceAll('_', '-') === wanted.replaceAll('_', '-'));
  if (withTables.length > 1 && matching === undefined) {
    const names = readable(withTables.map(({ name }) => name ?? 'an unnamed one').join(', '));
    throw new Error(`it holds several databases (${names}) and none is named ${wanted}, so dump only one, by pg_dump`);
  }
  return matching ?? withTables[0];
}
