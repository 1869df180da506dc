import { createServer } from 'node:http';
import { type IncomingHttpHeaders, performServerHandshake, type ServerHttp2Stream } from 'node:http2';
import { resolve } from 'node:path';
import { type Answer, answered } from '@idunn/client';
import { type CommonOptions, type Context, isTenant, openContext, refuse, socketOf, useSocket } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { COMMAND_PATH } from './command-stream.ts';
import {
  BRIDGE_COMMAND,
  type BridgeRequest,
  greetingLine,
  joined,
  jsonOf,
  readThrough,
  SUDO_BRIDGE_COMMAND,
  WINDOW_BYTES,
} from './greeting.ts';
import { fromHome } from './host.ts';
import { remoteRefusal } from './no-greeting.ts';
import type { Restriction } from './permit.ts';
import { relay } from './relay.ts';

export interface BridgeOptions extends CommonOptions {
  /** `key`, `target` and `added` come from the forced command in `authorized_keys`. */
  readonly key?: string;
  readonly target?: string;
  readonly added?: number;
}

const CONNECTIONS_LIMIT = 32;
/**
 * Maximum lifetime of a restricted key's connection, so that a removed key loses access. A running command reconnects.
 */
const RESTRICTED_LIFETIME_MS = 3_600_000;

/** `idunn bridge`: serves the daemon's API over standard input and output. ssh starts it on the server. */
export async function bridge(environment: Environment, { fleet, key, target, added }: BridgeOptions): Promise<number> {
  const isRestricted = key !== undefined || target !== undefined;
  if (isRestricted && (key === undefined || target === undefined || fleet === undefined)) {
    return refuse(
      environment,
      false,
      remoteRefusal('access-denied', 'the key’s line lacks --fleet, --key or --target'),
    );
  }

  const restriction = key === undefined || target === undefined ? null : { name: key, target, addedMs: added };
  // Accepting the sudo form is safe: the key's forced command replaces either form, so sudo never starts.
  const originalCommand = environment.variable('SSH_ORIGINAL_COMMAND');
  if (restriction !== null && originalCommand !== BRIDGE_COMMAND && originalCommand !== SUDO_BRIDGE_COMMAND) {
    const reason = `the key ${key} may only run idunn up ${target}, with --host`;
    return refuse(environment, false, remoteRefusal('access-denied', reason));
  }

  const { found: firstLine } = await readThrough(process.stdin, /.*\n/);
  const bridgeRequest = jsonOf(firstLine?.[0] ?? '') as BridgeRequest | null | undefined;
  const [requestedFleet = null, socket = null] = [bridgeRequest?.fleet, bridgeRequest?.socket].map((path) =>
    typeof path === 'string' ? resolve(environment.home, fromHome(path)) : null,
  );
  const asTenant = socket !== null || isTenant(environment);
  const opened = await (socket === null
    ? openFleet(environment, fleet, requestedFleet)
    : openSocket(environment, fleet, socket));

  // A restricted connection runs no commands, which could escape the fleet or socket that `authorized_keys` fixes.
  const runsCommands = restriction === null && fleet === undefined && !asTenant;
  const runsWithoutFleet = !opened.ok && runsCommands && bridgeRequest?.mayLackFleet === true;
  const greeting = opened.ok
    ? answered(opened.value.located)
    : runsWithoutFleet
      ? answered({ directory: '', by: '' })
      : opened;
  environment.out.write(greetingLine({ ...greeting, runsCommands, ...(asTenant && { isTenant: true }) }));

  if (greeting.ok) {
    const context = opened.ok ? opened.value : null;
    const own = runsCommands ? commandAndFileHandler(environment, context, requestedFleet) : null;
    await serve(environment, restriction, { connect: context && apiHandler(context, restriction), own });
  }
  process.stdin.destroy();
  return greeting.ok ? EXIT.done : EXIT.refused;
}

/** Opens the fleet. If the bridge was started with `--fleet`, the client may not name another fleet. */
async function openFleet(
  environment: Environment,
  fixedFleet: string | undefined,
  requestedFleet: string | null,
): Promise<Answer<Context>> {
  if (fixedFleet !== undefined && requestedFleet !== null && requestedFleet !== resolve(fixedFleet)) {
    return { ok: false, refusal: remoteRefusal('access-denied', `this key is not for the fleet in ${requestedFleet}`) };
  }
  const fleet = fixedFleet ?? requestedFleet;
  return openContext(environment, fleet === null ? {} : { fleet });
}

/** Opens a tenant's socket. Refuses if the bridge was started for a fleet or for a different socket. */
async function openSocket(environment: Environment, fleet: string | undefined, path: string): Promise<Answer<Context>> {
  if (fleet !== undefined || (socketOf(environment)?.directory ?? path) !== path) {
    return { ok: false, refusal: remoteRefusal('access-denied', `this key is not for the socket ${path}`) };
  }
  useSocket(environment, { directory: path, by: '--socket' });
  return openContext(environment, {});
}

type StreamHandler = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => Promise<void> | void;

function apiHandler({ environment, client }: Context, restriction: Restriction | null): StreamHandler {
  const options = {
    socket: client.socket,
    restriction,
    isTenant: isTenant(environment),
    nowMs: () => environment.nowMs(),
  };
  // Uploads have no time limit here. The daemon aborts one that stalls.
  const api = createServer({ requestTimeout: 0 }, (request, response) => {
    relay(options, request, response).catch(() => response.destroy());
  });
  return (stream) => void api.emit('connection', stream);
}

const commandAndFileHandler =
  (environment: Environment, context: Context | null, requestedFleet: string | null): StreamHandler =>
  async (stream, { ':method': method = '', ':path': path = '' }) => {
    if (path === COMMAND_PATH) {
      const { serveCommand } = await import('./serve-command.ts');
      return serveCommand(environment, context?.located.directory ?? requestedFleet, stream);
    }
    if (context === null) return void stream.end();
    const { serveFiles } = await import('./serve-files.ts');
    const query = new URL(path, 'http://idunn').searchParams;
    return serveFiles({ cache: context.directories.cache, nowMs: environment.nowMs() }, { method, query }, stream);
  };

function serve(
  environment: Environment,
  restriction: Restriction | null,
  handlers: Readonly<Record<'connect' | 'own', StreamHandler | null>>,
): Promise<void> {
  const pipe = joined(process.stdin, process.stdout);
  const session = performServerHandshake(pipe, {
    settings: { initialWindowSize: WINDOW_BYTES, maxConcurrentStreams: CONNECTIONS_LIMIT },
  });
  session.on('connect', () => session.setLocalWindowSize(4 * WINDOW_BYTES));
  session.on('stream', (stream, headers) => {
    stream.on('error', () => undefined);
    // The client may have closed the stream immediately after opening it.
    if (stream.closed || stream.destroyed) return;
    const handle = handlers[headers[':method'] === 'CONNECT' ? 'connect' : 'own'];
    if (handle === null) return stream.close();
    stream.respond();
    handle(stream, headers)?.catch(() => stream.destroy());
  });

  const cancel = restriction === null ? null : environment.after(RESTRICTED_LIFETIME_MS, () => pipe.destroy());
  return new Promise((done) => {
    const end = (): void => {
      cancel?.();
      done();
    };
    session.on('error', end).on('close', end);
  });
}
