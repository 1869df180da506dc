// Opens a command's context: a local fleet, a server behind `--host`, or a tenant's socket. This file also prints the
// daemon's answers and refusals.

import {
  type Answer,
  type Client,
  createClient,
  type DeepReadonly,
  type FleetDirectories,
  fleetDirectories,
  type Located,
  locateFleet,
  operatorSocket,
  type RefusalAnswer,
  THIS_MEMBER,
} from '@idunn/client';
import { subcodeOf, unknownNameOf } from '@idunn/kernel/messages';
import type { Environment } from './edge/environment.ts';
import { exitOfRefusal } from './exit.ts';
import { noServer } from './remote/reach.ts';
import type { SshTunnel } from './remote/tunnel.ts';
import { nearest } from './render/format.ts';
import { printJson, printLines } from './render/print.ts';
import { renderRefusal } from './render/refusal.ts';
import { type Style, styleOf } from './render/style.ts';
import { tenantSocket } from './tenant.ts';

/** Options that every command takes. */
export interface CommonOptions {
  readonly fleet?: string;
  readonly json?: boolean;
}

/** A command's context: the fleet that it concerns, and that fleet's daemon. */
export interface Context {
  readonly environment: Environment;
  readonly json: boolean;
  readonly style: Style;
  readonly located: Located;
  readonly directories: FleetDirectories;
  readonly client: Client;
  /** True if the daemon's last answer said that the fleet prints deployments as stages without a terminal too. */
  readonly printsStages?: () => boolean;
  /** Set with `--host`. The fleet's files are then not on this machine. */
  readonly server?: SshTunnel;
  /** Set with `--socket`. The caller then may not read the fleet's files. */
  readonly isTenant?: true;
}

const servers = new WeakMap<Environment, SshTunnel>();

/** Makes every later context of this command refer to the server's fleet. */
export const useServer = (environment: Environment, server: SshTunnel): void => void servers.set(environment, server);

export const serverOf = (environment: Environment): SshTunnel | undefined => servers.get(environment);

export const leaveServer = (environment: Environment): void => servers.get(environment)?.close();

/** The other machine of the region that last answered a call of the command. */
const forwarded = new WeakMap<Environment, string>();
const pinnedMembers = new WeakMap<Environment, string>();

/** True if another machine of the region has answered a call of this command. */
export const wasForwarded = (environment: Environment): boolean => forwarded.has(environment);

/**
 * Sends the calls of `later` to the member that has answered `earlier`, if that was another one. A service that was
 * bound there has no claim yet, so no daemon would forward them.
 */
export function stayOnMember(earlier: Environment, later: Environment): void {
  const member = forwarded.get(earlier);
  if (member !== undefined) pinnedMembers.set(later, member);
}

/** Says which other machine of the region answers, because the paths and remedies that follow are that machine's. */
function tellingMember(
  environment: Environment,
  json: boolean,
): { onForwarded: (member: string) => void; member?: string } {
  const pinned = pinnedMembers.get(environment);
  let told = pinned ?? '';
  return {
    ...(pinned !== undefined && { member: pinned }),
    onForwarded(member) {
      forwarded.set(environment, member);
      if (!json && member !== told) printLines(environment.err, [`On ${member}:`]);
      told = member;
    },
  };
}

function connect(
  address: Parameters<typeof createClient>[0],
  options: Parameters<typeof createClient>[1] = {},
): Pick<Context, 'client' | 'printsStages'> {
  let progressStyle = 'phases';
  const client = createClient(address, { ...options, onProgressStyle: (style) => void (progressStyle = style) });
  return { client, printsStages: () => progressStyle === 'stages' };
}

/** A context whose calls are never forwarded to another member. Commands that use this machine's files need that. */
export const onThisMachine = (context: Context): Context => ({ ...context, client: context.client.on(THIS_MEMBER) });

/** The client for a command with `--machine`. */
export const clientOf = ({ client }: Context, { machine }: { readonly machine?: string }): Client =>
  machine === undefined ? client : client.on(machine);

async function openRemote(environment: Environment, json: boolean, server: SshTunnel): Promise<Answer<Context>> {
  const found = await server.locate();
  if (!found.ok) return found;
  const { located } = found.value;
  const context: Context = {
    environment,
    json,
    style: styleOf(environment, environment.out),
    located: { directory: server.name + located.directory, by: `${located.by} on ${server.name}` },
    get directories(): never {
      throw new TypeError('a command that needs the fleet’s directories must not be listed in remote/reach.ts');
    },
    ...connect(server, tellingMember(environment, json)),
    server,
    ...(found.value.isTenant && { isTenant: true }),
  };
  // The getter throws, so hide it from spreads that copy the context.
  Object.defineProperty(context, 'directories', { enumerable: false });
  return { ok: true, value: context };
}

const sockets = new WeakMap<Environment, Located>();

/** Makes every later context of this command use the tenant's socket at `directory`. */
export const useSocket = (environment: Environment, socket: Located): void => void sockets.set(environment, socket);

export const socketOf = (environment: Environment): Located | undefined => sockets.get(environment);

export const isTenant = (environment: Environment): boolean => sockets.has(environment);

const tenantContext = (environment: Environment, json: boolean, located: Located): Context => ({
  environment,
  json,
  style: styleOf(environment, environment.out),
  located,
  get directories(): never {
    throw new TypeError('a command that needs the fleet’s directories must not be listed in tenant.ts');
  },
  ...connect(tenantSocket(located.directory)),
  isTenant: true,
});

export async function openContext(environment: Environment, options: CommonOptions): Promise<Answer<Context>> {
  const server = servers.get(environment);
  if (server !== undefined) return openRemote(environment, options.json ?? false, server);
  const socket = sockets.get(environment);
  if (socket !== undefined) return { ok: true, value: tenantContext(environment, options.json ?? false, socket) };
  if (!environment.isLinux) return { ok: false, refusal: noServer() };
  const { directory, home } = environment;
  const variable = (name: string): string | undefined => environment.variable(name);
  const located = await locateFleet({ option: options.fleet, directory, home, variable });
  if (!located.ok) return located;
  const root = environment.root;
  const directories = await fleetDirectories(located.value.directory, { root, home, variable });
  if (!directories.ok) return directories;
  return {
    ok: true,
    value: {
      environment,
      json: options.json ?? false,
      style: styleOf(environment, environment.out),
      located: located.value,
      directories: directories.value,
      ...connect(operatorSocket(directories.value), tellingMember(environment, options.json ?? false)),
    },
  };
}

const ALIGN_VERSIONS = 'The daemon is of another version than this command. idunn upgrade moves the fleet to this one.';

/** Prints a refusal, as JSON on standard output or as text on standard error. Returns the exit code. */
export function refuse(environment: Environment, json: boolean, given: DeepReadonly<RefusalAnswer>): number {
  const isNewToDaemon = subcodeOf(given) === 'unknown-route' || subcodeOf(given) === 'unknown-field';
  const { service, meant } = environment.named ?? {};
  const isUnknown = given.code === 'target-unknown';
  const refusal = { ...given, remedy: isNewToDaemon ? ALIGN_VERSIONS : (isUnknown && meant) || given.remedy };
  if (json) {
    printJson(environment, { schema: 'idunn.refusal/v1', refusal });
  } else {
    printLines(environment.err, renderRefusal(refusal, styleOf(environment, environment.err), service));
  }
  return exitOfRefusal(refusal);
}

/** Runs a command that makes one request and shows the result. */
export async function show<T>(
  context: Context,
  ask: Promise<Answer<T>>,
  render: (value: T) => readonly string[],
): Promise<number> {
  const answer = await ask;
  if (!answer.ok) return refuse(context.environment, context.json, withSuggestion(answer.refusal));
  if (context.json) printJson(context.environment, answer.value);
  else printLines(context.environment.out, render(answer.value));
  return 0;
}

/** Adds the target that was probably meant. */
export function withSuggestion<R extends DeepReadonly<RefusalAnswer>>(refusal: R): R {
  if (refusal.code !== 'target-unknown' || typeof refusal.detail !== 'object' || refusal.detail === null)
    return refusal;
  const { targets } = refusal.detail as { targets?: readonly string[] };
  const word = unknownNameOf(refusal);
  const meant = word === undefined || targets === undefined ? null : nearest(word, targets);
  return meant === null ? refusal : { ...refusal, remedy: `Did you mean ${meant}? ${refusal.remedy}` };
}
