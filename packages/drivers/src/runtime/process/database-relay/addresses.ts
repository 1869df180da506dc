import { once } from 'node:events';
import { existsSync, realpathSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import type { DatabaseAccess } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { isLoopback } from '@idunn/release';
import type { StartRequest } from '../../supervisor/start-request.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { openOuterRelay } from './outer-relays.ts';

const POSTGRES_PORT = 5_432;

export function addressOf(url: string): { readonly host: string; readonly port: number } {
  const { hostname, port } = new URL(url);
  return { host: hostname.replaceAll(/^\[|\]$/g, '').toLowerCase(), port: Number(port || POSTGRES_PORT) };
}

/** The Unix socket that a URL names in place of a host. */
function socketOf(url: string): string | null {
  const directory = new URL(url).searchParams.get('host');
  return directory === null ? null : `${directory}/.s.PGSQL.${addressOf(url).port}`;
}

/** What a migration needs of /run to reach a live server: the list of DNS servers, or the server's socket. */
export function filesToReach(login: DatabaseAccess | undefined): readonly string[] {
  if (login === undefined || login.socket !== undefined) return [];
  return [socketOf(login.url) ?? '/etc/resolv.conf'].filter(existsSync).map((path) => realpathSync(path));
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
  if (login === undefined || login.socket !== undefined || launch.manager?.driver !== 'container') return ok(request);
  if (socketOf(login.url) !== null) {
    const reason = `The URL of ${request.target}'s PostgreSQL server names a Unix socket, which a container lacks.`;
    return refused(refusal('postgres-login-unfit', reason, { remedy: 'Store a URL with the host 127.0.0.1 instead.' }));
  }
  const server = addressOf(login.url);
  if (launch.manager.network === 'host' || !isLoopback(server.host)) return ok(request);
  const socket = await openOuterRelay(request.activation.activation, server, options);
  return socket.ok ? ok({ ...request, login: { ...login, socket: socket.value } }) : socket;
}

async function freePort(): Promise<number> {
  await using server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}
