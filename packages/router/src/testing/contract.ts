import { createServer, type ListenOptions, type Server } from 'node:net';
import type { RouteContract } from '@idunn/config';

/**
 * Ports for listeners that end and come back. They lie below the range from which the kernel serves outgoing
 * connections: one of those could take a port while its router is dead. Each test process begins at a place of its own.
 */
const PORTS = { from: 10_000, to: 20_000, each: 50 };
let nextPort = PORTS.from + ((process.pid * PORTS.each) % (PORTS.to - PORTS.from));

/** A port that was free a moment ago, and that no test of this process or of another that runs was given. */
export async function freePort(): Promise<number> {
  for (let tried = PORTS.from; tried < PORTS.to; tried++) {
    const port = nextPort;
    nextPort = port + 1 < PORTS.to ? port + 1 : PORTS.from;
    // The kernel keeps the name until this process ends.
    if ((await listenOn({ path: `\0idunn-port-${port}` }))?.unref() === undefined) continue;
    const server = await listenOn({ host: '127.0.0.1', port });
    if (server !== null) return new Promise((resolve) => server.close(() => resolve(port)));
  }
  throw new Error(`No port between ${PORTS.from} and ${PORTS.to} is free.`);
}

const listenOn = (place: ListenOptions): Promise<Server | null> =>
  new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(null)).listen(place, () => resolve(server));
  });

export async function contractOf(more: Partial<RouteContract> = {}): Promise<RouteContract> {
  return {
    name: 'web',
    listen: { host: '127.0.0.1', port: await freePort() },
    protocol: 'http',
    names: [],
    tls: null,
    redirect: null,
    proxyProtocol: false,
    idleMs: 3_600_000,
    holdMs: 5_000,
    holdRequests: 1_000,
    holdBytes: 16_777_216,
    ...more,
  };
}
