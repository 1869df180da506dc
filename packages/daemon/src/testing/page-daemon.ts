import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext } from 'node:test';
import { type Login, PAGE_RELAY, type PageLink, type PageRole } from '@idunn/client';
import { type HistoryDraft, randomIds, risingId, type StoredRecord } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import * as schemas from '@idunn/schemas';
import type { LightMyRequestResponse as Response } from 'fastify';
import { pino } from 'pino';
import type { ApiParts } from '../access/api/deps.ts';
import { EventLog } from '../access/api/event-log.ts';
import { apiServer } from '../access/api/server.ts';
import { sessionRecord } from '../access/page/record.ts';
import { pageRoutes } from '../access/page/routes.ts';
import { type SessionDeps } from '../access/page/sessions.ts';
import { FakeEngine, fakeParts } from './fake-deps.ts';

export const PORT = 17_000;
export const ORIGIN = `http://127.0.0.1:${PORT}`;
export type BrowserHeaders = Readonly<Record<string, string | undefined>>;

export const codeOf = (answer: Response): string =>
  answer.statusCode === 200 ? 'answered' : answer.json<{ refusal: { code: string } }>().refusal.code;

export function memoryStore() {
  const records = new Map<string, StoredRecord>();
  const history: HistoryDraft[] = [];
  const store: SessionDeps['store'] = {
    list: (_space, kind) => Promise.resolve([...records.values()].filter(({ key }) => key.kind === kind)),
    commit(batch) {
      for (const { key, next } of batch.mutations) {
        if (next === null) records.delete(key.id);
        else records.set(key.id, { key, generation: 1, value: sessionRecord.parse(next) });
      }
      history.push(...(batch.history ?? []));
      return Promise.resolve({ kind: 'committed', stateVersion: 1, generations: [] });
    },
  };
  return { store, records, history };
}

/** The API with the page. `browser` asks as the relay does. */
export function daemon(t: TestContext, kept = memoryStore(), withLooks: Pick<ApiParts, 'looks'> = {}) {
  const directory = mkdtempDisposableSync(join(tmpdir(), 'idunn-page-'));
  const site = join(directory.path, 'site');
  mkdirSync(join(site, 'assets'), { recursive: true });
  writeFileSync(join(site, 'index.html'), 'the page');
  writeFileSync(join(site, 'assets/main-abc.js'), 'the script');
  writeFileSync(join(directory.path, 'beside.js'), 'not of the page');
  const time = new FakeTime();
  const engine = new FakeEngine();
  const parts = {
    ...fakeParts(engine),
    ...withLooks,
    clock: time.clock,
    timers: time,
    requester: async () => 'login:ada',
  };
  const secrets = {} as never;
  const api = apiServer(parts, new EventLog('life'), pino({ level: 'silent' }));
  pageRoutes(api, parts, {
    ...withLooks,
    store: kept.store,
    secrets,
    ids: randomIds,
    site,
    fleet: () => ({ id: 'home' }),
  });
  t.after(() => api.close().then(() => directory.remove()));
  const browser = (
    route: string,
    more: BrowserHeaders = {},
    payload?: object,
    { port = PORT, stream = false } = {},
  ) => {
    const [method, url] = route.split(' ') as ['GET' | 'POST', string];
    const host = `127.0.0.1:${port}`;
    const usual = {
      host,
      ...(method === 'POST' && { origin: `http://${host}` }),
      [PAGE_RELAY.header]: `${port} ${url}`,
    };
    const headers = Object.fromEntries(Object.entries({ ...usual, ...more }).filter(([, one]) => one !== undefined));
    return api.inject({ method, url: PAGE_RELAY.path, headers, payloadAsStream: stream, ...(payload && { payload }) });
  };
  const operator = (url: string, payload: object, headers = {}) =>
    api.inject({ method: 'POST', url, payload, headers });
  const askLink = (more = {}, headers = {}) =>
    operator('/v1/page/links', { roles: ['operate'], port: PORT, ...more }, headers);
  const link = async (more = {}) => new URL((await askLink(more)).json<PageLink>().url).hash.slice(1);
  const spend = (secret: string, headers: BrowserHeaders = {}) => browser('POST /v1/session', headers, { secret });
  const logIn = async (role: PageRole, more = {}, headers: BrowserHeaders = {}) => {
    const answer = await spend(await link({ roles: [role], ...more }), headers);
    const cookie = String(answer.headers['set-cookie']).replace(/;.*/, '');
    return { cookie, 'idunn-session-key': answer.json<Login>().key };
  };
  const code = async (...asked: Parameters<typeof browser>) => codeOf(await browser(...asked));
  const sessions = async () => schemas.sessions.parse((await api.inject('/v1/page/sessions')).json()).sessions;
  const command = (more: object) => ({ operationId: risingId(randomIds, time.clock, 'op'), ...more });
  return {
    ...kept,
    parts,
    api,
    site,
    time,
    engine,
    browser,
    code,
    operator,
    askLink,
    link,
    spend,
    logIn,
    sessions,
    command,
  };
}
