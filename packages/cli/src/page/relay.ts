import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { pipeline } from 'node:stream';
import { type Answer, answered, type Client, declined, type RefusalAnswer } from '@idunn/client';
import { digestBytes } from '@idunn/kernel';
import { readUpTo } from '../edge/secret-input.ts';
import { frontOf } from './front.ts';

/** Below the ports that a fleet assigns to its services, and below Linux's ephemeral ports. */
const PORTS = { from: 17_000, count: 2_900, tries: 20 };
/** The largest request is one piece of an uploaded backup. */
const BODY_LIMIT_BYTES = 1024 * 1024;

/** The only headers that are forwarded to the daemon. None of them frames a request or identifies the requester. */
const PASSED = /^(?:host|origin|cookie|accept-encoding|content-type|last-event-id|sec-fetch-site|idunn-session-key)$/;

export interface Relay {
  readonly port: number;
  /**
   * The id of the relay's link. No other session is accepted, because a program that had this port before may have
   * captured an earlier session.
   */
  session: string;
  /** The server's address for `--host`. The page puts it into the commands that it shows. */
  sshHost?: string | undefined;
  close(): void;
}

/**
 * The ports that a relay tries. They are derived from the fleet, so the next link also logs in the tabs that are still
 * open.
 */
export function portsFor(fleet: string): readonly number[] {
  const first = PORTS.from + (Number.parseInt(digestBytes(Buffer.from(fleet)).slice(-8), 16) % PORTS.count);
  return Array.from({ length: PORTS.tries }, (_, more) => first + more);
}

/**
 * Forwards browser requests from the first free port of 127.0.0.1 to the daemon: those for the page, and those for the
 * copy of a look. It grants them no rights.
 */
export async function startRelay(
  client: Pick<Client, 'relayPage' | 'connectToLook'>,
  ports: readonly number[],
): Promise<Answer<Relay>> {
  let why = '';
  for (const port of ports) {
    const relay: Relay = { port, session: 'none', close: () => front.close() };
    const server = createServer(
      (asked, answer) => void carry(client, relay, asked, answer).catch(() => answer.destroy()),
    );
    const front = frontOf(client, server);
    try {
      await once(front.server.listen({ host: '127.0.0.1', port }), 'listening');
      return answered(relay);
    } catch (error) {
      why = (error as Error).message;
    }
  }
  return declined('page-listen-failed', `The relay cannot listen: ${why}.`, 'Name a free port with --port.');
}

async function carry(client: Pick<Client, 'relayPage'>, relay: Relay, asked: IncomingMessage, answer: ServerResponse) {
  const { method, url = '' } = asked;
  if (method !== 'GET' && method !== 'POST') return void answer.writeHead(405, { allow: 'GET, POST' }).end();
  const gone = new AbortController();
  answer.on('close', () => gone.abort());
  const body = await readUpTo(asked.iterator({ destroyOnReturn: false }), BODY_LIMIT_BYTES);
  if (body.length > BODY_LIMIT_BYTES) return void answer.writeHead(413, { connection: 'close' }).end();
  const passed = Object.entries(asked.headers).filter(([name]) => PASSED.test(name));
  const headers = Object.fromEntries(passed.map(([name, value]) => [name, String(value)]));
  const { port, session } = relay;
  const opened = await client.relayPage({ port, session, method, url, headers, body, signal: gone.signal });
  if (!opened.ok) return unreachable(answer, opened.refusal);
  const { connection: _, 'keep-alive': __, ...others } = opened.value.headers;
  // With these statuses the daemon has accepted the `Host` header, so no other site learns the ssh address.
  if (relay.sshHost !== undefined && [200, 401].includes(opened.value.statusCode ?? 0))
    others['idunn-ssh-host'] = relay.sshHost;
  answer.writeHead(opened.value.statusCode ?? 500, others).flushHeaders();
  pipeline(opened.value, answer, () => undefined);
}

function unreachable(answer: ServerResponse, refusal: RefusalAnswer): void {
  answer.writeHead(502, { 'content-type': 'application/json', 'cache-control': 'no-store' });
  answer.end(JSON.stringify({ schema: 'idunn.refusal/v1', refusal }));
}
