import { createHash, randomBytes } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { addAttended } from '../../tests/e2e/lib/attended.ts';
import type { Fleet } from '../../tests/e2e/lib/fleet.ts';

export const albumServer = (version: string): string => `import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
import { buffer } from 'node:stream/consumers';
const { DATABASE, UPLOADS, TOKEN } = process.env;
mkdirSync(UPLOADS, { recursive: true });
const database = new DatabaseSync(DATABASE);
database.exec('PRAGMA journal_mode=WAL; CREATE TABLE IF NOT EXISTS photos (id TEXT PRIMARY KEY)');
createServer(async (request, response) => {
  if (request.url === '/version') return response.end('${version}');
  if (request.headers.authorization !== TOKEN) return response.writeHead(401).end();
  const id = request.method === 'POST' ? randomUUID() : request.url.slice(1);
  if (request.method === 'POST') {
    writeFileSync(UPLOADS + '/' + id, await buffer(request));
    database.prepare('INSERT INTO photos VALUES (?)').run(id);
    return response.end(id);
  }
  if (!database.prepare('SELECT 1 FROM photos WHERE id = ?').get(id)) return response.writeHead(404).end();
  response.end(readFileSync(UPLOADS + '/' + id));
}).listen(Number(process.argv[2]), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

/** The target `album`: each photo is a row and a file, and only the holder of its secret gets an answer. */
export async function addAlbum(fleet: Fleet, port: number) {
  const root = join(fleet.work, 'album data');
  await mkdir(root);
  await addAttended(fleet, {
    target: 'album',
    files: { 'server.mjs': albumServer('one') },
    service: `path = "server.mjs"
interpreter = "node"
args = ["{endpoint-port}"]
required_environment = ["DATABASE", "UPLOADS", "TOKEN"]
protocol = "http"
routed = true`,
    health: 'kind = "http"\npath = "/version"',
    recipe: `[state]
schema = "album/1"
store = [{ id = "photos", kind = "sqlite", path = "photos.db" }, { id = "uploads", kind = "files", path = "uploads" }]
`,
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `[environment]
DATABASE = { slot = "state-path:photos" }
UPLOADS = { slot = "state-path:uploads" }
TOKEN = { secret = "token" }

[state]
root = "${root}"
`,
  });
  const url = `http://127.0.0.1:${port}`;
  const token = randomBytes(16).toString('hex');
  const headers = { authorization: token, connection: 'close' };
  const digestOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');
  const digests = new Map<string, string>();
  return {
    root,
    token,
    digests,
    version: async () => (await fetch(`${url}/version`, { headers })).text(),
    async post(bytes: number): Promise<void> {
      const body = randomBytes(bytes);
      const answer = await fetch(url, { method: 'POST', headers, body });
      if (!answer.ok) throw new Error(`album answered ${answer.status}`);
      digests.set(await answer.text(), digestOf(body));
    },
    /** How many of the acknowledged photos it does not give back byte for byte. */
    async lost(): Promise<number> {
      let lost = 0;
      for (const [id, digest] of digests) {
        const bytes = await fetch(`${url}/${id}`, { headers }).then(
          (answer) => answer.bytes(),
          () => new Uint8Array(),
        );
        if (digestOf(bytes) !== digest) lost += 1;
      }
      return lost;
    },
  };
}
