import { realpathSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { addAttended } from './attended.ts';
import type { Fleet } from './fleet.ts';

/** An unmodified program: each POST adds a row to its database and a file to its uploads. */
const NOTES = `import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
const [port, file, uploads] = process.argv.slice(2);
mkdirSync(uploads, { recursive: true });
const database = new DatabaseSync(file);
database.exec('CREATE TABLE IF NOT EXISTS notes (id TEXT)');
createServer((request, response) => {
  if (request.method === 'POST') {
    database.prepare('INSERT INTO notes VALUES (?)').run(request.url.slice(1));
    writeFileSync(uploads + request.url, 'an upload');
  }
  const rows = database.prepare('SELECT id FROM notes').all().map(({ id }) => id);
  response.end(JSON.stringify({ rows, files: readdirSync(uploads) }));
}).listen(Number(port), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

/** Binds that program in a fleet, with an empty state root; answers its address. */
export async function addNotes(fleet: Fleet, target = 'notes'): Promise<string> {
  const port = Number(new URL(fleet.url).port) + (target === 'notes' ? 18 : 17);
  const root = join(fleet.work, target);
  await mkdir(root);
  const store = (id: string, kind: string, path: string): string =>
    `[[state.store]]\nid = "${id}"\nkind = "${kind}"\npath = "${path}"\n`;
  const stores = store('db', 'sqlite', 'notes.db') + store('uploads', 'files', 'uploads');
  const args = '[{ slot = "endpoint-port" }, { slot = "state-path:db" }, { slot = "state-path:uploads" }]';
  await addAttended(fleet, {
    target,
    files: { 'notes.mjs': NOTES },
    service: `path = "notes.mjs"\ninterpreter = "node"\nargs = ${args}\nprotocol = "http"\nrouted = true`,
    health: 'kind = "http"\npath = "/"\ninterval_ms = 200\ntimeout_ms = 1000\nfreshness_ms = 5000',
    recipe: `[state]\nschema = "${target}/1"\n${stores}`,
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `\n[state]\nroot = "${root}"\n`,
  });
  return `http://127.0.0.1:${port}`;
}
