import { readFile } from 'node:fs/promises';
import { get } from 'node:http';
import { connect } from 'node:net';
import { connect as connectSecurely } from 'node:tls';
import type { CertificateState } from '@idunn/authority';
import type { ListenAddress, RouteContract } from '@idunn/config';
import { type Evidence, messageOf, pause, seen, type Timers, unknown } from '@idunn/kernel';
import { nameToAsk, reachable } from '@idunn/router';
import { nobodyListens } from '../proxies/listening.ts';
import type { NginxPlaces } from './places.ts';
import { statusName } from './render.ts';

const ANSWER_MS = 2_000;
const LOOK_MS = 20;

/**
 * Queries the running nginx about a route, or about the fragments if `route` is `''`. Uses a new connection, so that it
 * reaches a new worker.
 */
export function askNginx(places: NginxPlaces, route: string): Promise<Evidence<string>> {
  const port = places.settings.status_port;
  return new Promise((done) => {
    const fail = (error: unknown): void =>
      done(unknown(`nginx does not answer on 127.0.0.1:${port}: ${messageOf(error)}`));
    const request = { host: '127.0.0.1', port, path: `/${route}`, headers: { host: statusName(places) } };
    get({ ...request, agent: false, signal: AbortSignal.timeout(ANSWER_MS) }, (answer) => {
      let body = '';
      answer.on('data', (chunk: Buffer) => {
        body += chunk.toString('latin1');
      });
      answer.on('error', fail).on('end', () => done(seen(answer.statusCode === 200 ? body : '')));
    }).on('error', fail);
  });
}

/**
 * True if nginx is stopped and no worker still serves the route: both the status address and the route's address refuse
 * connections (I10).
 */
export async function isStopped({ settings }: NginxPlaces, { listen }: RouteContract): Promise<boolean> {
  return (await nobodyListens({ host: '127.0.0.1', port: settings.status_port })) && nobodyListens(listen);
}

/** Counts the connections to a member. nginx keeps no idle connection, so each is an open request or stream. */
export async function connectionsTo({ port }: ListenAddress): Promise<number> {
  const remote = port.toString(16).toUpperCase().padStart(4, '0');
  // `0100007F` is 127.0.0.1. State 01 is an established connection, and 02 is one that is being opened.
  return (await readFile('/proc/net/tcp', 'latin1')).match(new RegExp(`0100007F:${remote} 0[12] `, 'g'))?.length ?? 0;
}

/** True if a connection through the route receives data, or stays open while the member has a connection. */
export async function streamReaches(listen: ListenAddress, backend: ListenAddress, timers: Timers): Promise<boolean> {
  const socket = connect(listen.port, reachable(listen.host)).on('error', () => undefined);
  try {
    socket.resume();
    for (let waited = 0; waited < ANSWER_MS && !socket.destroyed; waited += LOOK_MS) {
      await pause(timers, LOOK_MS);
      if (socket.bytesRead > 0) return true;
      if ((await connectionsTo(backend)) > 0 && socket.readyState === 'open') return true;
    }
    return false;
  } finally {
    socket.destroy();
  }
}

/** Reads the certificate from a handshake, because nginx serves what the files contained at its last reload. */
export function servedCertificates({ listen, names, tls }: RouteContract): Promise<readonly CertificateState[]> {
  const file = tls?.certificates[0]?.certificate;
  if (file === undefined) return Promise.resolve([]);
  return new Promise((done) => {
    const address = { host: reachable(listen.host), port: listen.port, servername: nameToAsk(names) ?? '' };
    const socket = connectSecurely({ ...address, rejectUnauthorized: false, timeout: ANSWER_MS }, () => {
      const { subjectaltname = '', valid_from, valid_to } = socket.getPeerCertificate();
      const altNames = [...subjectaltname.matchAll(/(?:DNS|IP Address):([^,]+)/g)].map(([, name = '']) => name);
      done([
        {
          file,
          names: altNames,
          validFromMs: Date.parse(valid_from),
          expiresAtMs: Date.parse(valid_to),
          problem: null,
        },
      ]);
      socket.destroy();
    });
    socket.on('timeout', () => socket.destroy(new Error('no answer')));
    socket.on('error', ({ message }: Error) => {
      done([
        { file, names: [], validFromMs: null, expiresAtMs: null, problem: `A handshake with nginx failed: ${message}` },
      ]);
    });
  });
}
