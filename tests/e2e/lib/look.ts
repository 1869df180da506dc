// A small app that writes its fixed root URL everywhere, and the command that opens a look at it.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { realpathSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { type LookAddress, lookAddress } from '@idunn/schemas';
import { addAttended } from './attended.ts';
import type { Fleet, Scope } from './fleet.ts';
import { IS_ROOT } from './users.ts';

/** It accepts only its own `Host` and `Origin`. Its script also has the root URL in base64, where no proxy finds it. */
export const boardServer = (version: string, root: string): string => `import { createHash } from 'node:crypto';
import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
const ROOT = '${root}';
const database = new DatabaseSync(process.argv[2] + '/app.db');
database.exec('CREATE TABLE IF NOT EXISTS notes (text)');
const notes = () => database.prepare('SELECT text FROM notes').all().map((row) => row.text).join(', ');
const SCRIPT = 'const root = ' + JSON.stringify(ROOT).replaceAll('/', '\\\\/') + ';' + \`
  const hidden = atob('\${btoa(ROOT)}');
  const add = (to, note) => fetch(to + '/notes', { method: 'POST', body: 'note=' + note, credentials: 'include' });
  byScript.onclick = () => add(root, 'by script').then(() => location.assign(root + '/'));
  disguised.onclick = () => add(hidden, 'disguised').catch(() => (disguised.textContent = 'blocked'));
  away.href = hidden + '/';
  const socket = new WebSocket(root.replace('http', 'ws') + '/socket');
  socket.onmessage = ({ data }) => (pushed.textContent = data);\`;
const page = (body) => '<!doctype html><html><head><title>Board</title></head><body><h1>${version}</h1>' + body;

createServer(async (request, response) => {
  const { method, url, headers } = request;
  if (url === '/health') return response.end();
  if (headers.host !== new URL(ROOT).host) return response.writeHead(400).end('wrong host');
  if (method === 'POST' && headers.origin !== ROOT) return response.writeHead(403).end('wrong origin');
  if (url === '/notes' && method === 'GET') return response.end(notes());
  if (url === '/sso') return response.writeHead(302, { location: 'https://login.invalid/' }).end();
  const packed = { 'content-type': 'text/javascript', 'content-encoding': 'gzip' };
  if (url === '/app.js') return response.writeHead(200, packed).end(gzipSync(SCRIPT));
  if (url === '/login' && method === 'POST') {
    const cookie = 'user=ada; Secure; HttpOnly; Domain=' + new URL(ROOT).hostname;
    return response.writeHead(303, { location: ROOT + '/', 'set-cookie': cookie }).end();
  }
  if (url === '/notes') {
    database.prepare('INSERT INTO notes VALUES (?)').run(new URLSearchParams(await text(request)).get('note'));
    return response.writeHead(303, { location: ROOT + '/' }).end();
  }
  const policy = "script-src 'nonce-n' 'strict-dynamic'; style-src 'none'";
  response.writeHead(200, { 'content-type': 'text/html', 'content-security-policy': policy });
  if (headers.cookie !== 'user=ada')
    return response.end(page('<form method="post" action="' + ROOT + '/login"><button>Log in</button></form>'));
  response.end(page(\`<p id="notes">\${notes()}</p><p id="pushed"></p>
    <form method="post" action="\${ROOT}/notes"><input name="note" aria-label="Note"><button>Add</button></form>
    <button id="byScript">By script</button><button id="disguised">Disguised</button><a id="away">Away</a>
    <script nonce="n" src="\${ROOT}/app.js"></script>\`));
})
  .on('upgrade', ({ headers }, socket) => {
    const key = headers['sec-websocket-key'] + '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';
    const accept = createHash('sha1').update(key).digest('base64');
    const head = ['HTTP/1.1 101 OK', 'upgrade: websocket', 'connection: upgrade', 'sec-websocket-accept: ' + accept];
    socket.on('error', () => {}).write(head.join('\\r\\n') + '\\r\\n\\r\\n');
    socket.write(Buffer.from('\\x81\\x06pushed', 'latin1'));
  })
  .listen(Number(process.argv[3]), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

/** Adds the service `board`, and returns its root URL. */
export async function addBoard(fleet: Fleet): Promise<string> {
  const port = Number(new URL(fleet.url).port) + 16;
  const [root, live] = [join(fleet.work, 'board'), `http://127.0.0.1:${port}`];
  await mkdir(root);
  await addAttended(fleet, {
    target: 'board',
    ...(IS_ROOT && { user: 'irc' }),
    files: { 'server.mjs': boardServer('one', live) },
    service:
      'path = "server.mjs"\ninterpreter = "node"\nargs = ["{state-root}", "{endpoint-port}"]\n' +
      'protocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/health"\ninterval_ms = 200',
    recipe: '[[state.store]]\nid = "app"\nkind = "sqlite"\npath = "app.db"\n',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `[state]\nroot = "${root}"\n`,
  });
  return live;
}

/** Unlike a browser, Node does not resolve a name under `.localhost`. */
export async function askCopy(url: string): Promise<string> {
  const { host, port, pathname: path } = new URL(url);
  const asked = get({ host: '127.0.0.1', port, path, headers: { host }, agent: false });
  const [response] = (await once(asked, 'response')) as [IncomingMessage];
  return text(response);
}

export interface OpenLook {
  readonly address: LookAddress;
  /** The command's exit code, and what it printed after the address. */
  readonly ended: Promise<{ readonly code: number | null; readonly output: string }>;
  interrupt(): void;
}

/** Runs `idunn up --look --json`, as a script would, until it has printed the copy's address. */
export async function openLook(
  scope: Scope,
  fleet: Fleet,
  target: string,
  cwd: string = fleet.work,
): Promise<OpenLook> {
  const words = [fleet.command, '--fleet', fleet.directory, 'up', target, '--look', '--json'];
  const command = spawn(process.execPath, words, { cwd, stdio: ['ignore', 'pipe', 'inherit'] });
  const closed = once(command, 'close');
  scope.after(async () => void (command.kill(), await closed));
  const address = Promise.withResolvers<LookAddress>();
  let lines: string[] = [];
  createInterface({ input: command.stdout }).on('line', (line) => {
    const parsed = lookAddress.safeParse(JSON.parse(line));
    if (parsed.success) address.resolve(parsed.data);
    lines = parsed.success ? [] : [...lines, line];
  });
  const ended = closed.then(([code]) => ({ code: code as number | null, output: lines.join('\n') }));
  const first = await Promise.race([address.promise, ended]);
  if ('code' in first) assert.fail(`up --look gave no address:\n${first.output}`);
  return { address: first, ended, interrupt: () => void command.kill('SIGINT') };
}
