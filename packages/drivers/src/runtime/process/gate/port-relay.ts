import { once } from 'node:events';
import { readFileSync, renameSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { relayLoopback } from '../database-relay/pipe.ts';

/**
 * Runs in a container whose program listens on a fixed port. It forwards connections from the activation's Unix socket
 * to that port, so two builds can run side by side and no port is published. The socket exists only while the program
 * listens, because a probe treats a connection as a sign of life. Arguments: the socket's path, the port, and the
 * launcher's orders if they have forwards.
 */
const [socket = '', portArgument, orders] = process.argv.slice(2);
const port = Number(portArgument);

const POLL_MS = 20;
/** A program may open other ports first, so the warning about a wrong port waits for this many checks. */
const CHECKS_BEFORE_WARNING = 150;
const BACKLOG = 4_096;

// Ignore SIGTERM to keep forwarding the program's last responses. The relay exits with the container.
process.on('SIGTERM', () => {});

const forwards = orders === undefined ? [] : await relayLoopback(orders);
for (;;) await forwardConnections(await whenListening());

async function whenListening(): Promise<string> {
  for (let checks = 0; ;) {
    // Leave out the ports on which this relay itself listens for its forwards.
    const listeners = listening().filter(
      (listener) => listener.port === port || !forwards.some((other) => other.port === listener.port),
    );
    const programListener = listeners.find((listener) => listener.port === port);
    if (programListener !== undefined) return programListener.host;
    if (listeners.length > 0 && ++checks === CHECKS_BEFORE_WARNING) {
      const others = [...new Set(listeners.map((listener) => listener.port))].join(' and ');
      console.error(`idunn: the program listens on port ${others}, but service.port in the recipe is ${port}`);
    }
    await pause(POLL_MS);
  }
}

function listening(): readonly { readonly host: string; readonly port: number }[] {
  const rows = (readTable('tcp') + readTable('tcp6')).matchAll(/^ *\d+: (\w+):(\w+) \w+:0000 0A /gm);
  // Skip 127.0.0.11, where Docker's resolver listens in every container of a named network.
  const withoutResolver = [...rows].filter(([, address]) => address !== '0B00007F');
  return withoutResolver.map(([, address = '', hex = '']) => ({
    host: hostOf(address),
    port: Number.parseInt(hex, 16),
  }));
}

function readTable(name: string): string {
  try {
    return readFileSync(`/proc/net/${name}`, 'latin1');
  } catch {
    // A kernel may lack IPv6.
    return '';
  }
}

/** The host to connect to, for a listening address from /proc/net/tcp. */
function hostOf(address: string): string {
  if (/^0+$/.test(address)) return 'localhost';
  if (address.length > 8 && !address.startsWith('0000000000000000FFFF')) return '::1';
  return Buffer.from(address.slice(-8), 'hex').toReversed().join('.');
}

/** Forwards connections from the socket to the program, until the program refuses one. */
async function forwardConnections(host: string): Promise<void> {
  const { promise: refused, resolve } = Promise.withResolvers<void>();
  const loopbackAddresses = [
    { address: '127.0.0.1', family: 4 },
    { address: '::1', family: 6 },
  ];
  const server = createServer({ allowHalfOpen: true }, (outside) => {
    // Resolve localhost ourselves, because an image may have no /etc/hosts.
    const inside = connect({
      host,
      port,
      allowHalfOpen: true,
      noDelay: true,
      lookup: (_, __, callback) => callback(null, loopbackAddresses),
    });
    outside.on('error', () => inside.destroy());
    inside.on('error', ({ code }: NodeJS.ErrnoException) => {
      outside.destroy();
      if (code === 'ECONNREFUSED') resolve();
    });
    outside.pipe(inside).pipe(outside);
  });
  // Listen under a temporary name first. Between bind and listen the kernel refuses connections, which a probe would
  // take for the death of this relay.
  const temporarySocket = `${socket.slice(0, -1)}~`;
  rmSync(temporarySocket, { force: true });
  await once(server.listen({ path: temporarySocket, backlog: BACKLOG }), 'listening');
  renameSync(temporarySocket, socket);
  await refused;
  rmSync(socket, { force: true });
  server.close();
}
