import { randomUUID } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { json } from 'node:stream/consumers';
import type { Scope } from './fleet.ts';
import { type Block, blocksOf } from './page.ts';
import { bootServer, type Server } from './server.ts';
import { until } from './until.ts';

/** The server has a network of its own, so clients on this machine reach its port through a Unix socket. */
const RELAY = {
  'relay.socket': '[Socket]\nListenStream=/run/relay.sock\n[Install]\nWantedBy=sockets.target\n',
  'relay.service': '[Service]\nExecStart=/lib/systemd/systemd-socket-proxyd 127.0.0.1:8000\nStandardError=null\n',
};

export type Runner = 'systemd' | 'idunn';

export interface Kept {
  readonly rows: readonly string[];
  /** A note that ends with 0 is also a file beside the database. */
  readonly files: readonly string[];
  readonly token: string;
}

/** A booted server with Idunn's daemon, on which the unit of the guide "From a systemd unit" runs. */
export interface NotesUnit {
  readonly server: Server;
  readonly blocks: readonly Block[];
  readonly token: string;
  /** Who acknowledged the note; `null` if nobody did. */
  write(note: string): Promise<Runner | null>;
  /** `null` while nobody serves. */
  runner(): Promise<Runner | null>;
  kept(): Promise<Kept | null>;
}

export async function bootNotesUnit(scope: Pick<Scope, 'after'>): Promise<NotesUnit> {
  const server = await bootServer(scope, { network: 'own' });
  const blocks = blocksOf(await readFile(new URL('../../../docs/guides/from-systemd.md', import.meta.url), 'utf8'));
  const token = randomUUID();
  for (const [name, text] of Object.entries(RELAY)) await writeFile(server.path(`/etc/systemd/system/${name}`), text);
  for (const block of blocks) if (block.kind === 'file') await writeFile(server.path(block.name), block.text);
  await server.sh(
    `git config --global user.name Reader; git config --global user.email reader@example.org
     git init --quiet --initial-branch=main /opt/notes; cd /opt/notes
     cat > notes.py; git add notes.py; git commit --quiet -m Notes
     useradd --system --user-group notes
     printf 'PORT=8000\\nAPI_TOKEN=${token}\\n' > /etc/notes.env; chmod 600 /etc/notes.env
     systemctl enable --quiet --now notes relay.socket
     idunn setup --yes`,
    { input: await readFile(new URL('notes-unit.py', import.meta.url), 'utf8') },
  );
  const ask = <T>(path: string, note?: string): Promise<T | null> =>
    new Promise((resolve) => {
      const method = note === undefined ? 'GET' : 'POST';
      request({ socketPath: server.path('/run/relay.sock'), path, method, agent: false }, (response) => {
        const isGood = (response.statusCode ?? 500) < 300;
        json(response).then(
          (value) => resolve(isGood ? (value as T) : null),
          () => resolve(null),
        );
      })
        .on('error', () => resolve(null))
        .end(note);
    });
  const runner = (): Promise<Runner | null> => ask('/healthz');
  await until(runner, (seen) => seen === 'systemd');
  return { server, blocks, token, runner, write: (note) => ask('/', note), kept: () => ask('/') };
}
