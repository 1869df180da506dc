// The HTTP server that browsers reach. It checks host, origin and session before it passes a request to the API.

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Login, SessionAnswer } from '@idunn/client';
import { type Clock, type Outcome, ok, type Refusal, refusal, refused, type Timers } from '@idunn/kernel';
import { challengeRequest, loginRequest, passkeyProof, passkeyRequest, ssoLoginRequest } from '@idunn/schemas';
import type {
  FastifyBaseLogger,
  FastifyInstance,
  FastifyReply,
  FastifyRequest,
  RouteShorthandOptionsWithHandler,
} from 'fastify';
import type { z } from 'zod';
import { readBody, send } from '../api/answer.ts';
import { visitors } from '../api/requester.ts';
import { bareServer } from '../api/server.ts';
import { cookieLine, cookiesOf, credentialOf, PAGE_HEADERS, whyNotOurHost, whyNotOurOrigin } from './browser.ts';
import { pageFiles } from './page-files.ts';
import type { Passkeys } from './passkeys.ts';
import type { Routed } from './permit.ts';
import type { SessionRecord } from './record.ts';
import { type Entrance, isByProvider, letsIn, type OpenedSession, type SessionStore } from './sessions.ts';
import type { SsoLogin } from './sso/login.ts';
import { type AppLookup, sessionVisitor } from './visitor.ts';

export const FAILURES_LIMIT = 20;
export const FAILURES_WINDOW_MS = 60_000;
export const OPEN_REQUESTS_LIMIT = 64;
/** The longest delay that a timer takes. */
const TIMER_LIMIT_MS = 2 ** 31 - 1;
/** The longest that browsers keep a cookie. A person's session is renewed in its record alone. */
const COOKIE_LIMIT_MS = 400 * 86_400_000;
const LOGIN_LIMIT_BYTES = 24 * 1024;
/** A browser's download cannot send the session key. It sends a ticket, which only a request with the key can get. */
const DOWNLOAD = /^GET \/v1\/targets\/[a-z0-9-]+\/backups\/download\?ticket=[\w-]+$/;
const ENDED = refusal('login-needed', 'The session has expired, or was ended.');

export interface GateOptions extends Pick<Routed, 'targetOf'>, AppLookup {
  /** Handles the requests of logged-in sessions. */
  readonly api: Pick<FastifyInstance, 'routing'>;
  readonly sessionStore: SessionStore;
  readonly sso: SsoLogin;
  readonly site: string;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: FastifyBaseLogger;
  entranceOf(request: IncomingMessage): Entrance;
  passkeys(): Promise<Passkeys>;
  /** Answers a forge's delivery, whose body is still unread. */
  readonly webhook?: (request: FastifyRequest, reply: FastifyReply) => Promise<FastifyReply>;
}

export function sessionOf(record: SessionRecord): Omit<SessionAnswer, 'schema'> {
  const { actor, tenant, roles, person, expiresAtMs } = record;
  const login = { ...(person && { person }), ...(isByProvider(record) && { sso: true as const }) };
  return { actor, tenant, roles, ...login, expiresAt: new Date(expiresAtMs).toISOString() };
}

const answerOf = (record: SessionRecord): SessionAnswer => ({ schema: 'idunn.session/v1', ...sessionOf(record) });

/** All that a browser can reach: the page's files, the login, and for a session the API. */
export function pageGate(options: GateOptions): FastifyInstance {
  const { api, sessionStore, clock, timers, log } = options;
  const gate = bareServer(log);
  const site = pageFiles(options.site);
  const open = new Map<string, Set<ServerResponse>>();
  const cutOff = (id: string): void => open.get(id)?.forEach((response) => void response.destroy());
  sessionStore.onEnd(cutOff);
  gate.addHook('preClose', async () => [...open.keys()].forEach(cutOff));

  let failures = { count: 0, sinceMs: Number.NEGATIVE_INFINITY };
  /** Only failed attempts are throttled, so an attacker cannot lock out a valid link or session. */
  function fail(reply: FastifyReply, why: Refusal): FastifyReply {
    const { code, reason, remedy } = why;
    const nowMs = clock.monotonicMs();
    if (nowMs - failures.sinceMs >= FAILURES_WINDOW_MS) failures = { count: 0, sinceMs: nowMs };
    if (++failures.count <= FAILURES_LIMIT) {
      log.warn({ part: 'page', code, peer: reply.request.socket.remoteAddress }, 'a credential was refused');
      return send(reply, refused(why));
    }
    const seconds = Math.ceil((failures.sinceMs + FAILURES_WINDOW_MS - nowMs) / 1_000);
    void reply.header('retry-after', seconds).header('connection', 'close');
    return send(reply, refused(refusal('login-throttled', reason, { remedy })));
  }

  function passOn(record: SessionRecord, request: FastifyRequest, reply: FastifyReply): FastifyReply {
    const { id, actor, tenant, roles, expiresAtMs } = record;
    // The response has already closed, so no event would remove it from the list.
    if (reply.raw.destroyed) return reply.hijack();
    const responses = open.get(id) ?? new Set();
    if (responses.size >= OPEN_REQUESTS_LIMIT) {
      const reason = `The session has ${OPEN_REQUESTS_LIMIT} requests open.`;
      return send(reply, refused(refusal('session-limit', reason, { remedy: 'Close some tabs of the page.' })));
    }
    open.set(id, responses.add(reply.raw));
    const withdraw = timers.after(Math.min(expiresAtMs - clock.wallMs(), TIMER_LIMIT_MS), () => cutOff(id));
    reply.raw.once('close', () => {
      withdraw();
      if (responses.delete(reply.raw) && responses.size === 0) open.delete(id);
    });
    const services = record.person?.services;
    const rights = services ? { roles, services } : roles;
    visitors.set(request.raw, sessionVisitor({ actor, tenant, session: { id, expiresAtMs } }, rights, options));
    void reply.hijack();
    api.routing(request.raw, reply.raw);
    return reply;
  }

  gate.addHook('onRequest', async (request, reply) => {
    const { method, url, headers } = request;
    // Set on the raw response, because the API bypasses this reply object.
    for (const [name, value] of Object.entries(PAGE_HEADERS)) reply.raw.setHeader(name, value);
    const entrance = options.entranceOf(request.raw);
    const { origin } = entrance;
    const isFile = (method === 'GET' || method === 'HEAD') && !/^\/(?:v1\/|metrics\b)/.test(url);
    // A webhook comes from a Git host, not a browser. It names no origin, and has a signature instead of a session.
    const webhook = `${method} ${url}`.startsWith('POST /hooks/') ? options.webhook : undefined;
    const isOpen = isFile || webhook !== undefined;
    const foreign = whyNotOurHost(origin, headers) ?? (isOpen ? null : whyNotOurOrigin(origin, method, headers));
    if (foreign !== null) return send(reply, refused(foreign));
    if (webhook !== undefined) return webhook(request, reply);
    if (isFile) return site(request, reply);
    // The gate's own routes are those of the login.
    if (!request.is404) return undefined;
    if (DOWNLOAD.test(`${method} ${url}`)) {
      const owner = await sessionStore.findByCookie(origin, cookiesOf(origin, headers));
      return owner !== null && letsIn(entrance, owner) ? passOn(owner, request, reply) : fail(reply, ENDED);
    }
    const credential = credentialOf(origin, headers);
    if (credential === null) return send(reply, refused(refusal('login-needed', 'This browser is not logged in.')));
    const record = await sessionStore.find(credential);
    if (record === null || !letsIn(entrance, record)) return fail(reply, ENDED);
    sessionStore.renew(record).catch((err: unknown) => log.warn({ part: 'page', err }, 'a session was not renewed'));
    if (`${method} ${url}` === 'GET /v1/session') return send(reply, ok(answerOf(record)));
    if (`${method} ${url}` !== 'POST /v1/session/end') return passOn(record, request, reply);
    await sessionStore.end(record.id, record);
    return send(reply.header('set-cookie', cookieLine(origin, '', 0)), ok({ ended: true }));
  });

  async function sessionOfBrowser({ raw, headers }: FastifyRequest): Promise<SessionRecord | null> {
    const credential = credentialOf(options.entranceOf(raw).origin, headers);
    return credential === null ? null : sessionStore.find(credential);
  }

  async function welcome({ record, cookie, key }: OpenedSession, reply: FastifyReply): Promise<Outcome<Login>> {
    // The browser is about to forget the session that it had.
    const replaced = await sessionOfBrowser(reply.request);
    if (replaced !== null) await sessionStore.end(replaced.id, { ...record, reason: `replaced by ${record.id}` });
    const lifetimeMs = record.person ? COOKIE_LIMIT_MS : record.expiresAtMs - clock.wallMs();
    void reply.header('set-cookie', cookieLine(record.origin, cookie, lifetimeMs));
    return ok({ schema: 'idunn.login/v1', key, session: answerOf(record) });
  }

  function loginRoute<T>(
    schema: z.ZodType<T>,
    answer: (body: T, entrance: Entrance, reply: FastifyReply) => Promise<Outcome<unknown>>,
  ): RouteShorthandOptionsWithHandler {
    const handler = async (request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> => {
      const body = readBody(schema, request.body);
      if (!body.ok) return send(reply, body);
      const outcome = await answer(body.value, options.entranceOf(request.raw), reply);
      return outcome.ok ? send(reply, outcome) : fail(reply, outcome.refusal);
    };
    return { bodyLimit: LOGIN_LIMIT_BYTES, handler };
  }

  const byLink = loginRoute(loginRequest, async ({ secret }, entrance, reply) => {
    const opened = await sessionStore.logIn(entrance, secret);
    if (opened !== null) return welcome(opened, reply);
    return refused(refusal('login-link-invalid', 'This link was used already, or has expired.'));
  });
  const challenge = loginRoute(challengeRequest, async ({ invitation }, { origin }) =>
    (await options.passkeys()).challenge(origin, invitation),
  );
  const byPasskey = loginRoute(passkeyRequest, async (body, { origin }, reply) => {
    const opened = await (await options.passkeys()).logIn(origin, body);
    return opened.ok ? welcome(opened.value, reply) : opened;
  });
  const device = loginRoute(passkeyProof, async ({ credential }, _entrance, { request }) => {
    const session = await sessionOfBrowser(request);
    return session === null ? refused(ENDED) : (await options.passkeys()).linkDevice(session, credential);
  });
  const byProvider = loginRoute(ssoLoginRequest, async (body, { origin }, reply) => {
    const opened = await options.sso.logIn(origin, body);
    return opened.ok ? welcome(opened.value, reply) : opened;
  });
  const originOf = ({ raw }: FastifyRequest): string => options.entranceOf(raw).origin;
  gate.post('/v1/session', byLink);
  gate.post('/v1/session/challenge', challenge);
  gate.post('/v1/session/passkey', byPasskey);
  gate.post('/v1/session/device', device);
  gate.get('/v1/session/sso', async (request, reply) => send(reply, ok(await options.sso.offer(originOf(request)))));
  gate.post('/v1/session/sso/start', { bodyLimit: LOGIN_LIMIT_BYTES }, async (request, reply) => {
    const started = await options.sso.start(originOf(request));
    return started.ok ? send(reply, started) : fail(reply, started.refusal);
  });
  gate.post('/v1/session/sso', byProvider);
  return gate;
}
