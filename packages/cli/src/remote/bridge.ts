import { createServer } from 'node:http';
import { performServerHandshake } from 'node:http2';
import { resolve } from 'node:path';
import { type Answer, answered } from '@idunn/client';
import { type CommonOptions, type Context, openContext, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import {
  BRIDGE_COMMAND,
  type BridgeWish,
  greetingLine,
  joined,
  jsonOf,
  readThrough,
  SUDO_BRIDGE_COMMAND,
  WINDOW_BYTES,
} from './greeting.ts';
import { remoteRefusal } from './no-greeting.ts';
import type { Restriction } from './permit.ts';
import { relay } from './relay.ts';

export interface BridgeOptions extends CommonOptions {
  /** Both come from the line in `authorized_keys`. */
  readonly key?: string;
  readonly target?: string;
}

const CONNECTIONS_LIMIT = 32;
/**
 * Maximum lifetime of a restricted key's connection, so that a removed key loses access. A running command reconnects.
 */
const RESTRICTED_MS = 3_600_000;

/** `idunn bridge`, which ssh starts on the server: the daemon's API over the standard streams. */
export async function bridge(environment: Environment, { fleet, key, target }: BridgeOptions): Promise<number> {
  const isRestricted = key !== undefined || target !== undefined;
  if (isRestricted && (key === undefined || target === undefined || fleet === undefined)) {
    return refuse(
      environment,
      false,
      remoteRefusal('access-denied', 'the key’s line lacks --fleet, --key or --target'),
    );
  }
  const restriction = key === undefined || target === undefined ? null : { name: key, target };
  // The key's forced command replaces either of these, so sudo never starts.
  const asked = environment.variable('SSH_ORIGINAL_COMMAND');
  if (restriction !== null && asked !== BRIDGE_COMMAND && asked !== SUDO_BRIDGE_COMMAND) {
    const reason = `the key ${key} may only run idunn up ${target}, with --host`;
    return refuse(environment, false, remoteRefusal('access-denied', reason));
  }
  const { found } = await readThrough(process.stdin, /.*\n/);
  const wished = (jsonOf(found?.[0] ?? '') as BridgeWish | null | undefined)?.fleet;
  const opened = await openFleet(environment, fleet, typeof wished === 'string' ? wished : null);
  environment.out.write(greetingLine(opened.ok ? answered(opened.value.located) : opened));
  if (opened.ok) await serve(opened.value, restriction);
  process.stdin.destroy();
  return opened.ok ? EXIT.done : EXIT.refused;
}

/** If the server fixes a fleet, the client can open no other. */
async function openFleet(
  environment: Environment,
  fixed: string | undefined,
  wished: string | null,
): Promise<Answer<Context>> {
  const named = wished === null ? undefined : resolve(environment.home, wished.replace(/^~(?=\/|$)/, '.'));
  if (fixed !== undefined && named !== undefined && named !== resolve(fixed)) {
    return { ok: false, refusal: remoteRefusal('access-denied', `this key is not for the fleet in ${named}`) };
  }
  const fleet = fixed ?? named;
  return openContext(environment, fleet === undefined ? {} : { fleet });
}

function serve({ environment, client }: Context, restriction: Restriction | null): Promise<void> {
  const options = { socket: client.socket, restriction, nowMs: () => environment.nowMs() };
  // Uploads have no time limit here. The daemon aborts one that stalls.
  const api = createServer({ requestTimeout: 0 }, (asked, answer) => {
    relay(options, asked, answer).catch(() => answer.destroy());
  });
  const pipe = joined(process.stdin, process.stdout);
  const session = performServerHandshake(pipe, {
    settings: { initialWindowSize: WINDOW_BYTES, maxConcurrentStreams: CONNECTIONS_LIMIT },
  });
  session.on('connect', () => session.setLocalWindowSize(4 * WINDOW_BYTES));
  session.on('stream', (stream) => {
    stream.on('error', () => undefined);
    // The client may have closed the stream immediately after opening it.
    if (stream.closed || stream.destroyed) return;
    stream.respond();
    api.emit('connection', stream);
  });
  const cancel = restriction === null ? null : environment.after(RESTRICTED_MS, () => pipe.destroy());
  return new Promise((done) => {
    const end = (): void => {
      cancel?.();
      done();
    };
    session.on('error', end).on('close', end);
  });
}
