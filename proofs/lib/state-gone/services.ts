import { realpathSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { addAttended } from '../../../tests/e2e/lib/attended.ts';
import type { Fleet, Scope } from '../../../tests/e2e/lib/fleet.ts';
import { journal, json } from '../../../tests/e2e/lib/world.ts';
import { portOf } from '../stage.ts';
import { Disk } from './disk.ts';

export interface Service {
  readonly target: string;
  readonly disk: Disk;
  write(id: string): Promise<unknown>;
  /** How many rows it serves; `null` if it does not answer. */
  rows(): Promise<number | null>;
}

/** Like most programs, it makes an empty database where it finds none. */
const NOTES = `import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
const [port, file] = process.argv.slice(2);
const database = new DatabaseSync(file);
database.exec('CREATE TABLE IF NOT EXISTS notes (id TEXT)');
createServer((request, response) => {
  if (request.method === 'POST') database.prepare('INSERT INTO notes VALUES (?)').run(request.url);
  response.end(JSON.stringify(database.prepare('SELECT count(*) AS n FROM notes').get().n));
}).listen(Number(port), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

/** An unmodified program and a managed one, each with its state on a disk of its own. */
export async function addServices(fleet: Fleet, scope: Scope): Promise<readonly [Service, Service]> {
  const diskAt = (target: string, root: string): Disk => {
    const disk = new Disk(root, join(fleet.work, 'disks', target));
    scope.after(async () => disk.end());
    return disk;
  };
  const [port, root] = [portOf(fleet) + 18, join(fleet.work, 'notes')];
  const url = `http://127.0.0.1:${port}`;
  await addAttended(fleet, {
    target: 'notes',
    files: { 'notes.mjs': NOTES },
    service: `path = "notes.mjs"
interpreter = "node"
args = [{ slot = "endpoint-port" }, { slot = "state-path:notes" }]
protocol = "http"
routed = true`,
    health: 'kind = "http"\npath = "/"',
    recipe: '\n[state]\nschema = "notes/1"\n\n[[state.store]]\nid = "notes"\nkind = "sqlite"\npath = "notes.db"\n',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `\n[state]\nroot = "${root}"\n`,
  });
  const binding = await readFile(join(fleet.directory, 'bindings/ghostlight.toml'), 'utf8');
  return [
    {
      target: 'notes',
      disk: diskAt('notes', root),
      write: (id) => json(url, `/${id}`, {}),
      rows: () => json<number>(url, '/').catch(() => null),
    },
    {
      target: 'ghostlight',
      disk: diskAt('ghostlight', /^root = "(.*)"/m.exec(binding)?.[1] ?? ''),
      write: (id) => json(fleet.url, '/events', { id, text: id }),
      rows: async () => (await journal(fleet.url).catch(() => null))?.length ?? null,
    },
  ];
}
