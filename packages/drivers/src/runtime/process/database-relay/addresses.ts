// Works out the addresses and sockets by which a program reaches its database server and its links through the relays.

import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { DatabaseAccess } from '@idunn/authority';
import { containerOf, hasOwnNetwork, isLoopback, type LaunchContract, type ProgramLink } from '@idunn/config';
import { type Outcome, ok, refusal, refused, SERVERS } from '@idunn/kernel';
import { freePort } from '@idunn/system';
import { readOwnIfThere } from '@idunn/system/files';
import type { Forward, StartRequest } from '../../supervisor/start-request.ts';
import type { ProcessDriverOptions } from '../options.ts';
import type { ProcessFiles } from '../process-files.ts';
import { linkHost, linkSocket } from './destinations.ts';
import { openOuterRelay } from './outer-relays.ts';

const usualPortOf = ({ protocol }: URL): number =>
  Object.entries(SERVERS).find(([kind]) => protocol.startsWith(kind))?.[1].port ?? 0;

export function addressOf(url: string): { readonly host: string; readonly port: number } {
  const parsed = new URL(url);
  const { hostname, port } = parsed;
  return { host: hostname.replaceAll(/^\[|\]$/g, '').toLowerCase(), port: Number(port || usualPortOf(parsed)) };
}

/** The Unix socket that a URL names in place of a host. */
function socketOf(url: string): string | null {
  const directory = new URL(url).searchParams.get('host');
  return directory === null ? null : `${directory}/.s.PGSQL.${addressOf(url).port}`;
}

/**
 * The files that a migration may need from /run to reach a live server: its socket, or else the list of DNS servers.
 */
export function filesToReach(login: DatabaseAccess | undefined): readonly string[] {
  if (login === undefined || login.socket !== undefined) return [];
  return [socketOf(login.url) ?? '/etc/resolv.conf'].filter(existsSync).map((path) => realpathSync(path));
}

/** Puts the address of the inner relay into the URL of a temporary server. */
export async function throughLoopback(database: DatabaseAccess, network: 'own' | 'shared'): Promise<DatabaseAccess> {
  if (database.socket === undefined) return database;
  const url = new URL(database.url);
  url.host = `127.0.0.1:${network === 'own' ? usualPortOf(url) : await freePort()}`;
  for (const name of ['host', 'port']) if (url.searchParams.has(name)) url.searchParams.delete(name);
  return { ...database, url: url.href };
}

/** Every port that the inner relay opens. If a link has the database server's address, the server wins. */
export function forwardsOf({ login, forwards = [] }: Pick<StartRequest, 'login' | 'forwards'>): readonly Forward[] {
  const all = [...(login?.socket === undefined ? [] : [{ ...addressOf(login.url), path: login.socket }]), ...forwards];
  return all.filter((one, at) => at === all.findIndex(({ host, port }) => host === one.host && port === one.port));
}

/**
 * The directories of the relay's sockets. A program must see whole directories, because a restarted relay makes new
 * sockets in them.
 */
export const forwardDirectories = (request: StartRequest, { directory }: Pick<ProcessFiles, 'directory'>): string[] =>
  [...new Set(forwardsOf(request).map(({ path }) => dirname(path)))].filter((one) => one !== directory);

/** The sockets behind the program's relay. */
export const ownSocketsOf = (request: StartRequest): string[] => forwardsOf(request).map(({ path }) => path);

/** The password that a link is granted, if the activation has it. */
export const passwordOf = ({ secret }: ProgramLink, files: ProcessFiles): string | undefined =>
  (secret && readOwnIfThere(join(files.keptSecrets, secret))) || undefined;

/**
 * The address at which a program reaches a link. `null` if nothing is forwarded, as when the service's container
 * listens on that port itself.
 */
export function forwardOf(launch: LaunchContract, link: ProgramLink, files: ProcessFiles, role: 'service' | 'task') {
  if (!hasOwnNetwork(launch)) return isLoopback(link.address.host) ? { ...link.address, link: link.name } : null;
  if (role === 'service' && link.port === containerOf(launch)?.port) return null;
  const host = linkHost(launch.links?.indexOf(link) ?? 0);
  return { host, port: link.port, password: passwordOf(link, files), link: link.name };
}

/**
 * Adds relays for a program that cannot see the machine's loopback: a container with its own network, or a task with
 * `isOffline`. An outer and an inner relay forward the ports of the database server and of the links, so each server
 * sees a local client.
 */
export async function withRelays(
  request: StartRequest,
  {
    files,
    role,
    isOffline,
  }: { readonly files: ProcessFiles; readonly role: 'service' | 'task'; readonly isOffline: boolean },
  options: ProcessDriverOptions,
): Promise<Outcome<StartRequest>> {
  const { login, launch, forwards: standIns = [] } = request;
  const live = login?.socket === undefined && (containerOf(launch) || launch.isolated) ? login : undefined;
  if (live !== undefined && socketOf(live.url) !== null) {
    const lacking = 'a container or a preview lacks';
    const reason = `The URL of ${request.target}'s PostgreSQL server names a Unix socket, which ${lacking}.`;
    return refused(refusal('postgres-login-unfit', reason, { remedy: 'Store a URL with the host 127.0.0.1 instead.' }));
  }
  if (!hasOwnNetwork(launch) && !isOffline) return ok(request);

  const server = live && isLoopback(addressOf(live.url).host) ? live : undefined;
  const { links: all = [] } = launch;
  const wanted = all.map((link) =>
    standIns.some((one) => one.link === link.name) ? null : forwardOf(launch, link, files, role),
  );
  // A rehearsal gets only the sockets that it uses (P5). An activation gets all of them, because its workers may use
  // more links than its service.
  const links = all.map((link, at) => (request.forwards !== undefined && wanted[at] === null ? null : link));
  if (server === undefined && links.every((one) => one === null)) return ok(request);

  const destinations = { ...(server && addressOf(server.url)), ...(links.length > 0 && { links }) };
  const socket = await openOuterRelay(request.activation.activation, destinations, options);
  if (!socket.ok) return socket;
  const forwards = wanted.flatMap((one, at) => (one === null ? [] : { ...one, path: linkSocket(socket.value, at) }));
  return ok({
    ...request,
    ...(server && { login: { ...server, socket: socket.value } }),
    forwards: [...standIns, ...forwards],
  });
}
