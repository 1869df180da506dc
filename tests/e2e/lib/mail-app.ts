// A small app with a build step, SQLite and uploads.
import type { Project } from './compose-project.ts';
import { NODE } from './routed-agent.ts';

/** Each build writes another id, so equal ids prove that production has not built. */
export const RECIPE = `schema = "idunn.recipe/v1"
target = "mail"
[runner.build]
programs = ["node"]
[[step]]
id = "stamp"
profile = "build"
argv = ["node", "-e", "fs.writeFileSync('app/id', crypto.randomUUID())"]
[[artifact]]
id = "app"
kind = "directory"
path = "app"
[service]
artifact = "app"
path = "main.mjs"
interpreter = "node"
required_environment = ["PORT", "DB", "API_KEY"]
protocol = "http"
routed = true
[health]
kind = "http"
path = "/"
[[state.store]]
id = "db"
kind = "sqlite"
path = "mail.db"
[[state.store]]
id = "uploads"
kind = "files"
path = "uploads"
`;

export const program = (version: number): string => `import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
const { PORT, DB, API_KEY: key } = process.env;
const [db, uploads] = [new DatabaseSync(DB), DB.replace('mail.db', 'uploads/')];
db.exec('CREATE TABLE IF NOT EXISTS users (email TEXT)');
const id = readFileSync(new URL('id', import.meta.url), 'utf8');
createServer(({ method, url }, response) => {
  if (method === 'POST') db.prepare('INSERT INTO users VALUES (?)').run(url.slice(1));
  if (method === 'PUT') writeFileSync(uploads + url, '');
  const users = db.prepare('SELECT email FROM users').all().map(({ email }) => email);
  response.end(JSON.stringify({ version: ${version}, id, key, users, files: readdirSync(uploads) }));
}).listen(PORT, '127.0.0.1');
`;

export const binding = (commit: string, root: string, port: number): string => `schema = "idunn.binding/v1"
target = "mail"
source = { push = true, minimum_revision = "${commit}" }
runner.build = { kind = "host-native", allowed_programs = { node = "${NODE}" } }
interpreter.node = { path = "${NODE}" }
state = { root = "${root}" }
[environment]
PORT = "{endpoint-port}"
DB = "{state-path:db}"
API_KEY = "live"
[endpoint]
[route]
listen = { host = "127.0.0.1", port = ${port} }
`;

export async function visit(service: Project, method = 'GET', path = ''): Promise<Record<string, unknown>> {
  const answer = await fetch(`${await service.url()}/${path}`, { method, headers: { connection: 'close' } });
  return JSON.parse(await answer.text());
}
