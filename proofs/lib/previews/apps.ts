// The source of two small apps without dependencies: `till` on PostgreSQL and Redis, and `pad` on SQLite with uploads.
export const APPS = ['till', 'pad'] as const;
export type App = (typeof APPS)[number];

/** What an app answers at `/about`. */
export interface About {
  readonly version: string;
  readonly columns: readonly string[];
  readonly rows: readonly { readonly id: string; readonly email: string }[];
  /** The text of each upload, by the id of its row. */
  readonly uploads: Readonly<Record<string, string>>;
  /** The databases and roles of its PostgreSQL. */
  readonly catalog: readonly string[];
  /** What the search of each part reached. `null` where the code has no search. */
  readonly searches: Readonly<Record<'build' | 'release' | 'server', readonly string[] | null>>;
  readonly environment: Readonly<Record<string, string>>;
}

/** Each id that ends like this gets an upload too. */
export const WITH_UPLOAD = '0';

const MAIN = `import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { search } from './search.mjs';
import * as store from './store.mjs';
const read = (name) => JSON.parse(readFileSync(new URL(name, import.meta.url), 'utf8'));
const [{ version, columns }, part] = [read('version.json'), process.argv[2]];
if (part === 'scrub') await store.scrub();
if (part === 'release') {
  const reached = await search();
  // A rehearsal's database is thrown away, so only a failure can report from there.
  if (reached?.length) throw new Error('the release command reached ' + reached);
  await store.migrate(columns, reached);
}
async function answer(request) {
  if (request.url === '/version') return version;
  if (request.method === 'POST') {
    const row = await json(request);
    console.log('saved', row.email);
    return store.add(row).then(() => 'saved');
  }
  const { release = null, ...data } = await store.read();
  const searches = { build: read('built.json'), release, server: await search() };
  return JSON.stringify({ version, uploads: {}, catalog: [], ...data, searches, environment: process.env });
}
if (part === 'web') {
  await store.open?.(columns);
  process.on('SIGTERM', () => process.exit());
  createServer((request, response) =>
    answer(request).then((text) => response.end(text), (error) => response.writeHead(500).end(error.message)),
  ).listen(Number(process.env.PORT), '127.0.0.1');
}
`;

const BUILD = `import { writeFileSync } from 'node:fs';
import { search } from './search.mjs';
writeFileSync(new URL('built.json', import.meta.url), JSON.stringify(await search()));
`;

const POSTGRES = `import { execFile } from 'node:child_process';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
const { PSQL, DATABASE_URL, REDIS_URL } = process.env;
const sql = async (query) =>
  (await promisify(execFile)(PSQL, ['-XqAt', '-vON_ERROR_STOP=1', '-c', query, DATABASE_URL])).stdout;
const list = async (query) => JSON.parse(await sql("SELECT coalesce(json_agg(one), '[]') FROM (" + query + ') t'));
async function redis(command) {
  const { hostname, port, password } = new URL(REDIS_URL);
  const socket = connect(port, hostname);
  socket.write(['AUTH ' + password, command, 'QUIT', ''].join('\\r\\n'));
  const answers = await text(socket);
  if (answers !== '+OK\\r\\n'.repeat(3)) throw new Error('Redis answered ' + answers);
}
export const scrub = () => sql("UPDATE people SET email = 'nobody'");
export const migrate = (columns, reached) => sql([
  'CREATE TABLE IF NOT EXISTS people (id text PRIMARY KEY, email text, phone text)',
  'CREATE INDEX IF NOT EXISTS by_email ON people (email)',
  'CREATE TABLE IF NOT EXISTS searches (reached json)',
  ...columns.map((name) => 'ALTER TABLE people ADD COLUMN IF NOT EXISTS ' + name + ' text'),
  reached ? "INSERT INTO searches VALUES ('" + JSON.stringify(reached) + "')" : '',
].join(';'));
export async function add({ id, email }) {
  await sql("INSERT INTO people (id, email, phone) VALUES ('" + [id, email, email].join("', '") + "')");
  await redis('SET newest ' + email);
}
export const read = async () => ({
  rows: await list('SELECT people AS one FROM people'),
  columns: await list("SELECT column_name AS one FROM information_schema.columns WHERE table_name = 'people'"),
  catalog: await list('SELECT datname AS one FROM pg_database UNION ALL SELECT rolname FROM pg_roles'),
  release: (await list('SELECT reached AS one FROM searches'))[0],
});
`;

const SQLITE = `import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
const { DATABASE_PATH, UPLOADS } = process.env;
const db = new DatabaseSync(DATABASE_PATH, { timeout: 10000 });
const columns = () => db.prepare('PRAGMA table_info(people)').all().map(({ name }) => name);
export function scrub() {
  db.exec("UPDATE people SET email = 'nobody'");
  for (const id of readdirSync(UPLOADS)) writeFileSync(UPLOADS + '/' + id, 'nobody');
}
export function open(wanted) {
  db.exec('PRAGMA journal_mode = WAL');
  db.exec('CREATE TABLE IF NOT EXISTS people (id TEXT PRIMARY KEY, email TEXT, phone TEXT)');
  db.exec('CREATE INDEX IF NOT EXISTS by_email ON people (email)');
  for (const name of wanted) if (!columns().includes(name)) db.exec('ALTER TABLE people ADD COLUMN ' + name);
}
export async function add({ id, email }) {
  db.prepare('INSERT INTO people (id, email, phone) VALUES (?, ?, ?)').run(id, email, email);
  if (id.endsWith('${WITH_UPLOAD}')) writeFileSync(UPLOADS + '/' + id, email);
}
export const read = () => ({
  rows: db.prepare('SELECT * FROM people').all(),
  columns: columns(),
  uploads: Object.fromEntries(readdirSync(UPLOADS).map((id) => [id, readFileSync(UPLOADS + '/' + id, 'utf8')])),
});
`;

const program = (part: string): string => `path = "main.mjs"\ninterpreter = "node"\nargs = ["${part}"]`;

const OWN = {
  till: {
    store: POSTGRES,
    variables: ['PSQL', 'DATABASE_URL', 'REDIS_URL'],
    tables: `[state]\nstore = [{ id = "db", kind = "postgres" }]\n[release_command]\n${program('release')}`,
  },
  pad: {
    store: SQLITE,
    variables: ['DATABASE_PATH', 'UPLOADS'],
    tables: `[state]
store = [{ id = "db", kind = "sqlite", path = "pad.db" }, { id = "uploads", kind = "files", path = "uploads" }]`,
  },
} as const;

/** `columns` are those that the version's migration adds. */
export const versionFile = (version: string, columns: readonly string[]): Record<string, string> => ({
  'app/version.json': JSON.stringify({ version, columns }),
});

export const sourceOf = (app: App): Record<string, string> => ({
  ...versionFile('main', []),
  'app/main.mjs': MAIN,
  'app/build.mjs': BUILD,
  'app/store.mjs': OWN[app].store,
  'app/search.mjs': 'export const search = async () => null;\n',
  'recipe.toml': `schema = "idunn.recipe/v1"
target = "${app}"
runner.build.programs = ["node"]
step = [{ id = "build", profile = "build", stage = "build", argv = ["node", "app/build.mjs"] }]
artifact = [{ id = "app", kind = "directory", path = "app" }]
health = { kind = "http", path = "/version" }
[service]
artifact = "app"
${program('web')}
required_environment = ${JSON.stringify(['PORT', 'API_KEY', ...OWN[app].variables])}
protocol = "http"
routed = true
${OWN[app].tables}
`,
});
