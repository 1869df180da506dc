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
const [socket = '', word, orders] = process.argv.slice(2);
const port = Number(word);

const LOOK_MS = 20;
/** A program may open other ports first, so the warning about a wrong port waits for this many checks. */
const PATIENT_LOOKS = 150;
const BACKLOG = 4_096;

// Ignore SIGTERM to keep forwarding the program's last responses. The relay exits with the container.
process.on('SIGTERM', () => {});

const forwards = orders === undefined ? [] : await relayLoopback(orders);
for (;;) await carry(await whenListening());

async function whenListening(): Promise<string> {
  for (let looks = 0; ; ) {
    const listeners = listening().filter(
      (one) => one.port === port || !forwards.some((other) => other.port === one.port),
    );
    const own = listeners.find((one) => one.port === port);
    if (own !== undefined) return own.host;
    if (listeners.length > 0 && ++looks === PATIENT_LOOKS) {
      const others = [...new Set(listeners.map((one) => one.port))].join(' and ');
      console.error(`idunn: the program listens on port ${others}, but service.port in the recipe is ${port}`);
    }
    await pause(LOOK_MS);
  }
}

function listening(): readonly { readonly host: string; readonly port: number }[] {
  const rows = (table('tcp') + table('tcp6')).matchAll(/^ *\d+: (\w+):(\w+) \w+:0000 0A /gm);
  // Skip 127.0.0.11, where Docker's resolver listens in every container of a named network.
  const own = [...rows].filter(([, address]) => address !== '0B00007F');
  return own.map(([, address = '', hex = '']) => ({ host: hostOf(address), port: Number.parseInt(hex, 16) }));
}

function table(name: string): string {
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
async function carry(host: string): Promise<void> {
  const { promise: refused, resolve } = Promise.withResolvers<void>();
  const both = [
    { address: '127.0.0.1', family: 4 },
    { address: '::1', family: 6 },
  ];
  const server = createServer({ allowHalfOpen: true }, (outside) => {
    // Resolve localhost ourselves, because an image may have no /etc/hosts.
    const inside = connect({ host, port, allowHalfOpen: true, noDelay: true, lookup: (_, __, to) => to(null, both) });
    outside.on('error', () => inside.destroy());
    inside.on('error', ({ code }: NodeJS.ErrnoException) => {
      outside.destroy();
      if (code === 'ECONNREFUSED') resolve();
    });
    outside.pipe(inside).pipe(outside);
  });
  // Listen under a temporary name first. Between bind and listen the kernel refuses connections, which a probe would
  // take for the death of this relay.
  const unready = `${socket.slice(0, -1)}~`;
  rmSync(unready, { force: true });
  await once(server.listen({ path: unready, backlog: BACKLOG }), 'listening');
  renameSync(unready, socket);
  await refused;
  rmSync(socket, { force: true });
  server.close();
}
