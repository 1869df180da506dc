import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { test } from 'node:test';
import { PAGE_RELAY } from '@idunn/client';
import { randomIds } from '@idunn/kernel';
import { CALLS } from '@idunn/schemas/calls';
import { Validator } from '@seriousme/openapi-schema-validator';
import { Ajv2020 } from 'ajv/dist/2020.js';
import type { FastifyInstance } from 'fastify';
import { pino } from 'pino';
import type { DaemonContext } from '../../../core/context.ts';
import { wireForge } from '../../../deploy/forge/wiring.ts';
import { notifyRoutes } from '../../../monitoring/notify/routes.ts';
import { FakeEngine, fakeParts } from '../../../testing/fake-deps.ts';
import { pageRoutes } from '../../page/routes.ts';
import { wireVisits } from '../../visits/wiring.ts';
import { readBody } from '../answer.ts';
import type { ApiParts } from '../deps.ts';
import { EventLog } from '../event-log.ts';
import { maintenanceRoute } from '../fleet-history-route.ts';
import { shapeOf } from '../serve.ts';
import { apiServer } from '../server.ts';
import { openApiDocument } from './document.ts';

const operations = Object.values(CALLS);

/** A server with every optional part, and the routes that it has. */
function wholeServer() {
  const routes: string[] = [];
  const listen = (message: unknown) =>
    (message as { fastify: FastifyInstance }).fastify.addHook('onRoute', ({ method, url }) => {
      // The relay's path only wraps the requests of browsers.
      if (method !== 'HEAD' && url !== PAGE_RELAY.path) routes.push(`${String(method)} ${url}`);
    });
  subscribe('fastify.initialization', listen);
  const never = () => Promise.reject(new Error('not asked here'));
  const graphViews = { view: never, sign: never, dependencies: () => Promise.resolve(new Map()) };
  const parts: ApiParts = { ...fakeParts(new FakeEngine()), adopt: never, graphViews };
  const server = apiServer(parts, new EventLog('life'), pino({ level: 'silent' }));
  unsubscribe('fastify.initialization', listen);
  maintenanceRoute(server, parts, { history: never, commit: never }, parts.clock);
  notifyRoutes(server, parts, { list: never, add: never, test: never, remove: never }, never);
  wireForge({} as DaemonContext, parts.engine, { of: never, hear: () => undefined }).routes(server, parts, never);
  const store = { list: () => Promise.resolve([]), commit: never };
  pageRoutes(server, parts, { store, secrets: {} as never, ids: randomIds, fleet: () => ({ id: 'home' }) });
  wireVisits({ context: { machine: parts }, drivers: {} } as never).routes(server, parts);
  return { server, routes };
}

const PARAMETERS: Record<string, string> = { target: 'ghostlight', build: `sha256:${'a'.repeat(64)}` };
const urlOf = (route: string) =>
  route.replace(/^\w+ /, '').replaceAll(/:(\w+)/g, (_, name: string) => PARAMETERS[name] ?? 'tx-1');

test('the document that is served is valid OpenAPI, and its references resolve', async () => {
  const answer = await wholeServer().server.inject('/v1/openapi.json');
  const validator = new Validator();
  assert.deepEqual(await validator.validate(answer.json<Record<string, unknown>>()), { valid: true });
  assert.ok(validator.resolveRefs());
});

test('the operations are the routes of the server', async () => {
  const { server, routes } = wholeServer();
  await server.ready();
  const described = operations.map(({ route }) => route);
  assert.deepEqual(described.toSorted(), routes.toSorted());
});

test('each route refuses a body by the schema that describes it', async () => {
  const { server } = wholeServer();
  const payload = { unheardOf: true };
  for (const { route, body } of operations) {
    if (body === null || body === 'bytes') continue;
    const expected = readBody(shapeOf(body), payload);
    assert.ok(!expected.ok, route);
    const answer = await server.inject({ method: 'POST', url: urlOf(route), payload });
    assert.equal(answer.json<{ refusal: { reason: string } }>().refusal.reason, expected.refusal.reason, route);
  }
});

test('what the server answers and refuses fits the document, read by another validator', async () => {
  const { server } = wholeServer();
  const ajv = new Ajv2020({
    strict: false,
    inlineRefs: false,
    code: { optimize: false },
    validateFormats: false,
  }).addSchema(openApiDocument(), 'api');
  let answered = 0;
  for (const { route, as } of operations) {
    if (!route.startsWith('GET') || as !== undefined) continue;
    const answer = await server.inject(urlOf(route));
    const path = encodeURIComponent(
      route
        .slice(4)
        .replaceAll(/:(\w+)/g, '{$1}')
        .replaceAll('/', '~1'),
    );
    const at = answer.statusCode === 200 ? `paths/${path}/get/responses/200` : 'components/responses/Refusal';
    const fits = ajv.getSchema(`api#/${at}/content/application~1json/schema`);
    assert.ok(fits?.(answer.json()), `${route}: ${ajv.errorsText(fits?.errors)}`);
    assert.ok(!fits?.([]), route);
    if (answer.statusCode === 200) answered += 1;
  }
  assert.ok(answered >= 12, `only ${answered} routes answered`);
});
