// A ready-made image with SQLite in a volume, which migrates its data when it starts.
import { execFileSync } from 'node:child_process';
import { globSync } from 'node:fs';
import type { ImageOptions } from '../../../tests/e2e/lib/podman.ts';
import { recordsAt } from '../real-apps/app.ts';
import { numberAt, type Owner, type Stack } from './stack.ts';

/** The exit code of a deployment that ended while the old version still served. */
const ABORTED = 5;

const FIRST = 'CREATE TABLE IF NOT EXISTS notes (id TEXT PRIMARY KEY)';
const SECOND = `if 'size' not in [column[1] for column in db.execute('PRAGMA table_info(notes)')]:
    db.executescript('BEGIN; ALTER TABLE notes ADD size INTEGER; UPDATE notes SET size = length(id); COMMIT')
db.execute('SELECT size FROM notes').fetchall()`;
const BROKEN = `db.execute('DELETE FROM notes')
sys.exit('the migration failed half way')`;

const program = (version: number, migration: string): string => `import json, signal, sqlite3, sys
from http.server import BaseHTTPRequestHandler, HTTPServer

signal.signal(signal.SIGTERM, lambda *_: sys.exit())
db = sqlite3.connect('/data/notes.db', isolation_level=None)
db.execute('PRAGMA journal_mode = WAL')
db.execute('${FIRST}')
${migration}

class Notes(BaseHTTPRequestHandler):
    def answer(self, value):
        body = json.dumps(value).encode()
        self.send_response(200)
        self.send_header('content-length', len(body))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        self.answer([id for id, in db.execute('SELECT id FROM notes')] if self.path == '/notes' else ${version})

    def do_POST(self):
        db.execute('INSERT INTO notes (id) VALUES (?)', [self.path.split('=')[1]])
        self.answer(True)

HTTPServer(('', 8000), Notes).serve_forever()
`;

function image(version: number, migration = ''): ImageOptions {
  const asking = ['-c', 'import sysconfig; print(sysconfig.get_path("stdlib"))'];
  const library = execFileSync('/usr/bin/python3', asking, { encoding: 'utf8' }).trim();
  const modules = ['*.py', '{collections,email,encodings,html,http,json,lib-dynload,re,sqlite3,urllib}'];
  return {
    programs: ['/usr/bin/python3'],
    librariesOf: globSync(`${library}/lib-dynload/*.so`),
    copies: Object.fromEntries(globSync(modules.map((one) => `${library}/${one}`)).map((path) => [path, path])),
    files: { '/app/notes.py': program(version, migration), '/etc/passwd': 'notes:x:1000:1000::/data:/bin/sh\n' },
    homes: { '/data': 1_000 },
    config: {
      Cmd: ['python3', '/app/notes.py'],
      User: '1000',
      ExposedPorts: { '8000/tcp': {} },
      Volumes: { '/data': {} },
    },
  };
}

const upTo = ({ registry }: Owner, tag: string): string[] => ['up', 'app', '--image', `${registry}/acme/notes:${tag}`];

export const migratingTag: Stack = {
  images: async () => ({ 'acme/notes:1': image(1), 'acme/notes:2': image(2, SECOND) }),
  deploy: async (owner) => void (await owner.idunn([...upTo(owner, '1'), '--port', `${owner.port}`])),
  upgrade: async (owner) => void (await owner.idunn(upTo(owner, '2'))),
  version: numberAt,
  records: recordsAt('/notes'),
};

/** Its second tag deletes the data and ends. The one after that is sound. */
export const brokenTag: Stack = {
  ...migratingTag,
  images: async () => ({ 'acme/notes:1': image(1), 'acme/notes:2': image(0, BROKEN), 'acme/notes:2.1': image(2) }),
  async upgrade(owner) {
    const output = await owner.idunn(upTo(owner, '2'), ABORTED);
    if (!output.includes('the migration failed half way')) throw new Error('up did not say why the image failed');
    if ((await numberAt(owner.url)) !== 1) throw new Error('the first tag does not serve after the broken one');
    await owner.idunn(upTo(owner, '2.1'));
  },
};
