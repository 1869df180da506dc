import type { IncomingMessage, ServerResponse } from 'node:http';
import type { DeepReadonly, Login, SessionAnswer } from '@idunn/client';
import { type Clock, type Code, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { loginRequest } from '@idunn/schemas';
import type { FastifyBaseLogger, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { readBody, send } from '../api/answer.ts';
import { patternOf, visitors } from '../api/requester.ts';
import { bareServer } from '../api/server.ts';
import { cookieLine, credentialOf, PAGE_HEADERS, whyNotOurHost, whyNotOurOrigin } from './browser.ts';
import { pageFiles } from './page-files.ts';
import type { Routed } from './permit.ts';
import type { SessionRecord } from './record.ts';
import { type Entrance, letsIn, type SessionStore } from './sessions.ts';
import { sessionVisitor } from './visitor.ts';

export const FAILURES_LIMIT = 20;
export const FAILURES_WINDOW_MS = 60_000;
export const OPEN_REQUESTS_LIMIT = 64;
/** The longest delay that a timer takes. */
const TIMER_LIMIT_MS = 2 ** 31 - 1;

export interface GateOptions extends Pick<Routed, 'targetOf'> {
  /** Handles the requests of logged-in sessions. */
  readonly api: Pick<FastifyInstance, 'routing'>;
  readonly sessionStore: SessionStore;
  readonly site: string;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: FastifyBaseLogger;
  entranceOf(request: IncomingMessage): Entrance;
}

export const sessionOf = ({ actor, tenant, roles, expiresAtMs }: SessionRecord): Omit<SessionAnswer, 'schema'> => ({
  actor,
  tenant,
  roles,
  expiresAt: new Date(expiresAtMs).toISOString(),
});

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
  function fail(reply: FastifyReply, code: Code, reason: string): FastifyReply {
    const nowMs = clock.monotonicMs();
    if (nowMs - failures.sinceMs >= FAILURES_WINDOW_MS) failures = { count: 0, sinceMs: nowMs };
    if (++failures.count <= FAILURES_LIMIT) {
      log.warn({ part: 'page', code, peer: reply.request.socket.remoteAddress }, 'a credential was refused');
      return send(reply, refused(refusal(code, reason)));
    }
    const seconds = Math.ceil((failures.sinceMs + FAILURES_WINDOW_MS - nowMs) / 1_000);
    void reply.header('retry-after', seconds).header('connection', 'close');
    return send(reply, refused(refusal('login-throttled', reason)));
  }

  function passOn(record: SessionRecord, request: FastifyRequest, reply: FastifyReply): FastifyReply {
    const { id, roles } = record;
    // The response has already closed, so no event would remove it from the list.
    if (reply.raw.destroyed) return reply.hijack();
    const responses = open.get(id) ?? new Set();
    if (responses.size >= OPEN_REQUESTS_LIMIT) {
      const reason = `The session has ${OPEN_REQUESTS_LIMIT} requests open.`;
      return send(reply, refused(refusal('session-limit', reason, { remedy: 'Close some tabs of the page.' })));
    }
    open.set(id, responses.add(reply.raw));
    const withdraw = timers.after(Math.min(record.expiresAtMs - clock.wallMs(), TIMER_LIMIT_MS), () => cutOff(id));
    reply.raw.once('close', () => {
      withdraw();
      if (responses.delete(reply.raw) && responses.size === 0) open.delete(id);
    });
    visitors.set(request.raw, sessionVisitor(record, roles, options));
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
    const foreign = whyNotOurHost(origin, headers) ?? (isFile ? null : whyNotOurOrigin(origin, method, headers));
    if (foreign !== null) return send(reply, refused(foreign));
    if (isFile) return site(request, reply);
    if (patternOf(request) === 'POST /v1/session') return undefined;
    const credential = credentialOf(origin, headers);
    if (credential === null) return send(reply, refused(refusal('login-needed', 'This browser is not logged in.')));
    const record = await sessionStore.find(credential);
    if (record === null || !letsIn(entrance, record)) {
      return fail(reply, 'login-needed', 'The session has expired, or was ended.');
    }
    if (`${method} ${url}` === 'GET /v1/session') return send(reply, ok(answerOf(record)));
    if (`${method} ${url}` !== 'POST /v1/session/end') return passOn(record, request, reply);
    await sessionStore.end(record.id, record);
    return send(reply.header('set-cookie', cookieLine(origin, '', 0)), ok({ ended: true }));
  });

  gate.post('/v1/session', { bodyLimit: 1_024 }, async (request, reply) => {
    const body = readBody(loginRequest, request.body);
    if (!body.ok) return send(reply, body);
    const entrance = options.entranceOf(request.raw);
    const { origin } = entrance;
    const opened = await sessionStore.logIn(entrance, body.value.secret);
    if (opened === null) return fail(reply, 'login-link-invalid', 'This link was used already, or has expired.');
    const { record, cookie, key } = opened;
    // The browser is about to forget the session that it had.
    const credential = credentialOf(origin, request.headers);
    const replaced = credential === null ? null : await sessionStore.find(credential);
    if (replaced !== null) await sessionStore.end(replaced.id, { ...record, reason: `replaced by ${record.id}` });
    void reply.header('set-cookie', cookieLine(origin, cookie, record.expiresAtMs - clock.wallMs()));
    return send(reply, ok<DeepReadonly<Login>>({ schema: 'idunn.login/v1', key, session: answerOf(record) }));
  });
  return gate;
}
