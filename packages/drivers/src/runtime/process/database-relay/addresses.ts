import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import type { DatabaseAccess } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import { isLoopback } from '@idunn/release';
import type { StartRequest } from '../../supervisor/start-request.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { openOuterRelay } from './outer-relays.ts';

const POSTGRES_PORT = 5_432;

export function addressOf(url: string): { readonly host: string; readonly port: number } {
  const { hostname, port } = new URL(url);
  return { host: hostname.replaceAll(/^\[|\]$/g, '').toLowerCase(), port: Number(port || POSTGRES_PORT) };
}

/** Puts the address of the inner relay into the URL of a temporary server. */
export async function throughLoopback(database: DatabaseAccess, network: 'own' | 'shared'): Promise<DatabaseAccess> {
  if (database.socket === undefined) return database;
  const url = new URL(database.url);
  url.host = `127.0.0.1:${network === 'own' ? POSTGRES_PORT : await freePort()}`;
  for (const name of ['host', 'port']) if (url.searchParams.has(name)) url.searchParams.delete(name);
  return { ...database, url: url.href };
}

/**
 * A container in a network of its own has its own loopback. Two relays then carry the server's port into it, so the URL
 * stays the same and the server sees a local client.
 */
export async function withWayToServer(
  request: StartRequest,
  options: ProcessDriverOptions,
): Promise<Outcome<StartRequest>> {
  const { login, launch } = request;
  const hasOwnNetwork = launch.manager?.driver === 'container' && launch.manager.network !== 'host';
  if (login === undefined || login.socket !== undefined || !hasOwnNetwork) return ok(request);
  const server = addressOf(login.url);
  if (!isLoopback(server.host)) return ok(request);
  const socket = await openOuterRelay(request.activation.activation, server, options);
  return socket.ok ? ok({ ...request, login: { ...login, socket: socket.value } }) : socket;
}

async function freePort(): Promise<number> {
  await using server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}
