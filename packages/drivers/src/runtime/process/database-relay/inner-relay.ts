import { once } from 'node:events';
import { forwardingTo } from './pipe.ts';

/**
 * Runs in a program's network namespace, and forwards a loopback port to a Unix socket that leads to its database. It
 * prints a line once it listens. Arguments: the host, the port and the socket's path.
 */
const [host = '', port, path = ''] = process.argv.slice(2);

// In a container the program needs its database until it exits, and its exit ends this process too.
if (process.ppid === 1) process.on('SIGTERM', () => {});

const listen = (address: string): Promise<unknown> =>
  once(forwardingTo({ path }).listen(Number(port), address), 'listening');

await listen(host === 'localhost' ? '127.0.0.1' : host);
// Some clients try only one address of localhost. A namespace may lack IPv6.
if (host === 'localhost') await listen('::1').catch(() => {});
console.log('listening');
