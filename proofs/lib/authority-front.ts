import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, request } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Scope } from '../../tests/e2e/lib/fleet.ts';
import type { Pebble } from '../../tests/e2e/lib/pebble.ts';

/** Pebble's API behind a front that fails on demand. Validation and issuing stay Pebble's own. */
export interface AuthorityFront {
  readonly fleetTable: string;
  /** Answers 503 until `limit` is called. */
  fail(): void;
  /** Answers 429 with `Retry-After` for so long, and then works. */
  limit(seconds: number): void;
  /** Answers as a busy Let's Encrypt does, once for each path: in Pebble's place, or after Pebble has answered. */
  shed(...at: readonly (readonly [path: string, at: 'request' | 'answer'])[]): void;
  /** Requests that were answered so. */
  readonly refused: { failed: number; limited: number; shed: number };
  /** Resolves with the way to go on, when the next request under `path` has come, or when Pebble has answered it. */
  hold(path: string, at: 'request' | 'answer'): Promise<() => void>;
}

export async function startFront(scope: Scope, pebble: Pebble): Promise<AuthorityFront> {
  const cert = readFileSync(pebble.caFile);
  const refused = { failed: 0, limited: 0, shed: 0 };
  const toShed: (readonly [string, string])[] = [];
  let isFailing = false;
  let limitedUntilMs = 0;
  let held: { readonly path: string; readonly at: string; readonly tell: (goOn: () => void) => void } | null = null;
  const pass = (asked: IncomingMessage, at: string, goOn: () => void): void => {
    if (held?.at !== at || asked.url?.startsWith(held.path) !== true) return goOn();
    held.tell(goOn);
    held = null;
  };
  const serve = (asked: IncomingMessage, answer: ServerResponse): void => {
    const problem = (status: number, type: string, headers: object, detail = `The front says ${type}`): void => {
      answer.writeHead(status, { 'content-type': 'application/problem+json', ...headers });
      answer.end(JSON.stringify({ type: `urn:ietf:params:acme:error:${type}`, detail }));
    };
    const reach = (at: string, goOn: () => void): void => {
      const index = toShed.findIndex(([path, when]) => when === at && asked.url?.startsWith(path) === true);
      if (index < 0) return pass(asked, at, goOn);
      toShed.splice(index, 1);
      refused.shed += 1;
      problem(503, 'rateLimited', { 'retry-after': 1 }, 'Service busy; retry later.');
    };
    if (isFailing) {
      refused.failed += 1;
      return problem(503, 'serverInternal', {});
    }
    if (Date.now() < limitedUntilMs) {
      refused.limited += 1;
      return problem(429, 'rateLimited', { 'retry-after': Math.ceil((limitedUntilMs - Date.now()) / 1_000) });
    }
    // Pebble builds its URLs from `Host`, so they lead here too.
    const { method, headers, url: path } = asked;
    reach('request', () => {
      const onward = request(pebble.directory, { method, headers, path, ca: cert, agent: false }, (said) =>
        reach('answer', () => said.pipe(answer.writeHead(said.statusCode ?? 502, said.headers))),
      );
      asked.pipe(onward).on('error', () => answer.destroy());
    });
  };
  const server = createServer({ cert, key: readFileSync(pebble.keyFile) }, serve).listen(0, '127.0.0.1');
  await once(server, 'listening');
  scope.after(async () => server.close().closeAllConnections());
  const directory = `https://127.0.0.1:${(server.address() as AddressInfo).port}/dir`;
  return {
    fleetTable: pebble.fleetTable.replace(pebble.directory, directory),
    refused,
    fail() {
      isFailing = true;
    },
    limit(seconds) {
      isFailing = false;
      limitedUntilMs = Date.now() + seconds * 1_000;
    },
    shed: (...at) => void toShed.push(...at),
    hold: (path, at) =>
      new Promise((tell) => {
        held = { path, at, tell };
      }),
  };
}
