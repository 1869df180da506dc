// A real OpenID Connect provider on loopback. Its login form asks only for a user name, at every login.

import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { CALLBACK_PATH } from '../access/page/record.ts';

/** The part of `oidc-provider` that is used here. The package has no types. */
interface Library {
  callback(): RequestListener;
  interactionDetails(request: IncomingMessage, response: ServerResponse): Promise<{ params: { scope: string } }>;
  interactionFinished(request: IncomingMessage, response: ServerResponse, result: object): Promise<void>;
  Grant: new (owner: object) => { addOIDCScope(scope: string): void; save(): Promise<string> };
}

export interface ProviderOptions {
  /** The dashboard's origin. */
  readonly dashboard: string;
  /** Each account's claims, by its subject. The subject is also the default `preferred_username`. */
  readonly accounts: Record<string, Record<string, unknown>>;
  /** Puts the claims into the ID token too. Otherwise only the userinfo endpoint has them. */
  readonly claimsInIdToken?: boolean;
}

const CLIENT = { clientId: 'idunn', clientSecret: 'test-secret~of+the/provider' };
const FORM = `<!doctype html><html lang="en"><title>Provider</title><link rel="icon" href="data:,">
<form method="post"><label>User name <input name="user"></label><button>Sign in</button></form></html>`;

export async function startTestProvider({ dashboard, accounts, claimsInIdToken = false }: ProviderOptions) {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { Provider } = createRequire(import.meta.url)('oidc-provider') as {
    Provider: new (issuer: string, configuration: object) => Library;
  };
  const client = { client_id: CLIENT.clientId, client_secret: CLIENT.clientSecret };
  const library = new Provider(issuer, {
    clients: [{ ...client, redirect_uris: [dashboard + CALLBACK_PATH] }],
    jwks: { keys: [generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' })] },
    cookies: { keys: ['test'] },
    pkce: { required: () => true },
    features: { devInteractions: { enabled: false } },
    conformIdTokenClaims: !claimsInIdToken,
    claims: { profile: ['preferred_username', 'name', 'hd'], email: ['email', 'email_verified'], groups: ['groups'] },
    ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    findAccount: (_context: unknown, sub: string) => ({
      accountId: sub,
      claims: () => ({ sub, preferred_username: sub, ...accounts[sub] }),
    }),
  });

  async function interact(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (request.method === 'GET') return void response.setHeader('content-type', 'text/html').end(FORM);
    const accountId = new URLSearchParams(await text(request)).get('user') ?? '';
    if (!(accountId in accounts)) return library.interactionFinished(request, response, { error: 'access_denied' });
    const grant = new library.Grant({ accountId, clientId: CLIENT.clientId });
    grant.addOIDCScope((await library.interactionDetails(request, response)).params.scope);
    const result = { login: { accountId }, consent: { grantId: await grant.save() } };
    return library.interactionFinished(request, response, result);
  }

  /** Paths that answer with status 503, or never. `*` stands for all. */
  const faults = new Map<string, 'down' | 'silent'>();
  /** How the client may send its secret. The library takes both, and Authelia only the one that is registered. */
  const methods = new Set<'basic' | 'body'>(['basic', 'body']);
  const answer = library.callback();
  server.on('request', (request, response) => {
    const { pathname } = new URL(request.url ?? '', issuer);
    const fault = faults.get(pathname) ?? faults.get('*');
    request.headers.cookie = request.headers.cookie?.replaceAll(/\b_session[^;]*;? ?/g, '') ?? '';
    const method = request.headers.authorization === undefined ? 'body' : 'basic';
    if (fault === 'down') response.writeHead(503).end();
    else if (pathname === '/token' && !methods.has(method))
      response.writeHead(401, { 'content-type': 'application/json' }).end('{"error":"invalid_client"}');
    else if (fault === 'silent') return;
    else if (pathname.startsWith('/interaction/')) interact(request, response).catch(() => response.destroy());
    else answer(request, response);
  });

  /** Does what a browser does at the provider. Returns the query with which it comes back to the dashboard. */
  async function visit(start: string, user: string): Promise<string> {
    const cookies = new Map<string, string>();
    let url = new URL(start);
    while (url.origin === issuer) {
      const form = url.pathname.startsWith('/interaction/') && { method: 'POST', body: new URLSearchParams({ user }) };
      const headers = { cookie: [...cookies.values()].join('; ') };
      const response = await fetch(url, { redirect: 'manual', headers, ...form });
      const [body, location] = [await response.text(), response.headers.get('location')];
      if (location === null) throw new Error(`the provider answered ${response.status}: ${body}`);
      for (const line of response.headers.getSetCookie()) cookies.set(line.replace(/=.*/, ''), line.replace(/;.*/, ''));
      url = new URL(location, url);
    }
    return url.search;
  }

  async function close(): Promise<void> {
    if (!server.listening) return;
    const closed = once(server.close(), 'close');
    server.closeAllConnections();
    await closed;
  }
  return { issuer, ...CLIENT, accounts, faults, methods, server, visit, close };
}
