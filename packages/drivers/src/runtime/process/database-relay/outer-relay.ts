import { once } from 'node:events';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { type Destinations, linkSocket } from './destinations.ts';
import { forwardingTo } from './pipe.ts';

/**
 * Runs in the machine's network, and forwards a container's Unix sockets to its database server and its links. It
 * outlives the daemon, and exits once its file is removed. It prints a line once it listens. Arguments: the file with
 * the destinations, the server's socket, and a socket on which the daemon waits for this process to die.
 */
const [file = '', path = '', alive = ''] = process.argv.slice(2);
const LOOK_MS = 1_000;
/** The limit for each socket. It is needed because the relay's memory does not count against the program's limits. */
const CONNECTION_LIMIT = 4_096;

const { host, port, links = [] } = JSON.parse(readFileSync(file, 'utf8')) as Destinations;
// Ignore SIGTERM, because at a shutdown the program needs its database for its last requests.
process.on('SIGTERM', () => {});
setInterval(() => existsSync(file) || process.exit(0), LOOK_MS);

function open(server: Server, at: string): Promise<unknown> {
  // If Docker restarts this program, the sockets of its last run are still there.
  rmSync(at, { force: true });
  server.maxConnections = CONNECTION_LIMIT;
  return once(server.listen({ path: at, writableAll: true }), 'listening');
}

if (port !== undefined) await open(forwardingTo({ host, port }), path);
for (const [index, link] of links.entries()) {
  if (link === null) continue;
  const { address, http } = link;
  const server = http ? (await import('./through-route.ts')).throughRoute(address, http) : forwardingTo(address);
  await open(server, linkSocket(path, index));
}
rmSync(alive, { force: true });
await once(createServer((daemon) => daemon.on('error', () => {}).resume()).listen(alive), 'listening');
console.log('listening');
