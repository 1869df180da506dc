import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { forwardingTo } from './pipe.ts';

/**
 * Runs in the machine's network, and forwards a container's Unix socket to a database server on loopback. It outlives
 * the daemon, and exits once its file is removed. It prints a line once it listens. Arguments: the file with the
 * server's address, the container's socket, and a socket on which the daemon waits for this process to die.
 */
const [file = '', path = '', alive = ''] = process.argv.slice(2);
const LOOK_MS = 1_000;

const address = JSON.parse(readFileSync(file, 'utf8')) as { readonly host: string; readonly port: number };
// At a shutdown the program needs its database for its last requests.
process.on('SIGTERM', () => {});
setInterval(() => existsSync(file) || process.exit(0), LOOK_MS);

await once(forwardingTo(address).listen({ path, writableAll: true }), 'listening');
await once(createServer((daemon) => daemon.on('error', () => {}).resume()).listen(alive), 'listening');
console.log('listening');
