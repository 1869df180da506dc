import { spawn } from 'node:child_process';
import { linkSync, readFileSync, unlinkSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { comesToListen } from '../database-relay/listening.ts';
import { runAsParent } from './as-parent.ts';
import { enterContainer } from './in-container.ts';
import { CREATE_TABLES, READ_ROW } from './lease-sql.ts';
import { GATE_LINE_LIMIT_BYTES, type GateGrant, type GateOpened, type GateOrders, type GateRefusal } from './orders.ts';

/**
 * Waits until the program may write, and then execs it. The pid, control group, log and death fifo stay the same. It
 * keeps waiting without a daemon, and the kernel closes everything that it opened on `exec`.
 */
const [, , ordersFile] = process.argv;
if (ordersFile === undefined) throw new Error('the launcher is told where its orders are');
const orders = JSON.parse(readFileSync(ordersFile, 'utf8')) as GateOrders;
const program = orders.log === undefined ? orders.argv[0] : enterContainer(orders, orders.log);

/** How long to retry reading the lease row while its database recovers. */
const PATIENCE_MS = 2_000;
/** The limit on open connections. A daemon needs only one. */
const CONNECTION_LIMIT = 8;

// Node ignores these signals, and ignored signals survive `exec`. Caught ones are reset to the default.
for (const name of ['SIGPIPE', 'SIGXFSZ'] as const) process.on(name, () => {});

if (orders.databaseRelay !== undefined) {
  const [node, ...args] = orders.databaseRelay;
  const env = { IDUNN_ACTIVATION: orders.activation };
  // Detached, so that Ctrl-C and other signals to the program's process group do not reach it.
  const relay = spawn(node, args, { stdio: ['ignore', 'pipe', 'inherit'], env, detached: true });
  if (!(await comesToListen(relay))) throw new Error('the relay to the database and the links did not start');
}

const server = createServer((socket) => {
  let text = '';
  socket.setEncoding('utf8').on('error', () => socket.destroy());
  socket.on('data', (chunk: string) => {
    text += chunk;
    const end = text.indexOf('\n');
    if (end !== -1) answer(socket, text.slice(0, end));
    else if (text.length > GATE_LINE_LIMIT_BYTES) socket.destroy();
  });
});
server.maxConnections = CONNECTION_LIMIT;
if (orders.streams !== undefined) runAsParent(program, orders);
else if (orders.lease === null) throw new Error(takeGate(0) ?? becomeProgram());
else server.listen(orders.socket, loadSqlite);

/** Warms SQLite up. Its first query loads much code from disk, and after the grant requests would wait for that. */
function loadSqlite(): void {
  const database = new DatabaseSync(':memory:');
  database.exec(CREATE_TABLES);
  database.prepare(READ_ROW).get();
  database.close();
}

/** Execs the program, or replies with the reason for refusing and keeps waiting. */
function answer(socket: Socket, line: string): void {
  const because = whyNot(line) ?? becomeProgram();
  socket.end(`${JSON.stringify({ because } satisfies GateRefusal)}\n`);
}

/** Returns only if this Node has no `execve`. */
function becomeProgram(): string {
  // The probe server starts only after the gate has opened, because a probe command can write the state (I1).
  const [node, ...args] = orders.probe?.server ?? [];
  if (node !== undefined) spawn(node, args, { stdio: ['ignore', 'ignore', 'inherit'], env: {} });
  // systemd adds variables such as CREDENTIALS_DIRECTORY. In a container, the launcher's variables are blanked.
  const inherited = orders.log === undefined ? process.env : {};
  process.execve?.(program, [...orders.argv], { ...inherited, ...orders.environment });
  return 'this Node cannot become another program';
}

/** Checks the grant and opens the gate, at most once. Returns the reason for refusing, or `null`. */
function whyNot(line: string): string | null {
  try {
    const { activation, epoch } = JSON.parse(line) as GateGrant;
    if (activation !== orders.activation) return `the grant is for activation ${activation}`;
    return namedByRow(epoch) ?? takeGate(epoch);
  } catch (error) {
    return String(error);
  }
}

/** Only the lease row authorizes the start, because anyone could have reached the socket (I1, I5). */
function namedByRow(epoch: number): string | null {
  const url = pathToFileURL(orders.lease ?? '');
  url.searchParams.set('mode', 'rw');
  const database = new DatabaseSync(url, { timeout: PATIENCE_MS });
  try {
    database.exec('PRAGMA query_only = ON; PRAGMA wal_autocheckpoint = 0;');
    const { stateId, activation, epoch: at } = database.prepare(READ_ROW).get() ?? {};
    if (stateId === orders.stateId && activation === orders.activation && at === epoch) return null;
    return `the lease row names ${String(activation ?? 'nobody')} with lease ${String(at)}`;
  } finally {
    database.close();
  }
}

function takeGate(epoch: number): string | null {
  if (orders.opened === undefined) return null;
  const draft = `${orders.opened}.draft`;
  const opened: GateOpened = { schema: 'idunn.gate-opened/v1', activation: orders.activation, epoch };
  writeFileSync(draft, `${JSON.stringify(opened)}\n`, { mode: 0o600 });
  // `link` is atomic and fails if the file exists, so the gate opens once.
  linkSync(draft, orders.opened);
  unlinkSync(draft);
  return null;
}
