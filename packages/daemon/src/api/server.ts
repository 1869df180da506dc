import { hasNoProcess, type Requester, WHOLE_FLEET } from '@idunn/authority';
import type { DeepReadonly, Doctor, Incidents, Keys, Problem } from '@idunn/client';
import { type Outcome, ok, refusal, refused, StoreFault } from '@idunn/kernel';
import { authorizationRequest, commandRequest, keyRequest, rotateKeyRequest, takeBuildRequest } from '@idunn/schemas';
import { type FastifyBaseLogger, type FastifyInstance, type FastifyRequest, fastify, LogController } from 'fastify';
import { batchRoutes, whyNotAlone } from '../batches/routes.ts';
import { execRoutes } from '../exec/routes.ts';
import { machineChecks } from '../machines/checks.ts';
import { refusalOfAgent } from '../machines/refusals.ts';
import { newServiceRoutes } from '../new-service/routes.ts';
import { packagesRoute } from '../registry/route.ts';
import { routeSettingsRoutes } from '../routes/api.ts';
import { variablesRoutes } from '../variables/routes.ts';
import { adoptionRoute } from './adoption-route.ts';
import { invalid, readBody, readQuery, send } from './answer.ts';
import { artifactsRoute } from './artifacts-route.ts';
import { backupRoutes } from './backup-routes.ts';
import { certificateRoutes } from './certificate-routes.ts';
import { checkCommand, endingRoutes } from './ending-routes.ts';
import type { EventLog } from './event-log.ts';
import { eventsRoute } from './events-route.ts';
import { graphRoute } from './graph-route.ts';
import { inspect } from './inspect.ts';
import { jobsRoutes } from './jobs-route.ts';
import { liveRoute } from './live-route.ts';
import { logsRoutes } from './logs-route.ts';
import { machineRoutes } from './machine-routes.ts';
import { offsiteRoutes } from './offsite-routes.ts';
import type { ApiParts } from './parts.ts';
import { planRoutes } from './plan-routes.ts';
import { pushRoutes } from './push-routes.ts';
import { historyQuery, incidentsQuery, statusQuery, verifyQuery } from './queries.ts';
import { atHome, regionRoutes, whereElse } from './region-routes.ts';
import { releaseRoutes } from './release-routes.ts';
import { whoAsks } from './requester.ts';
import { submitRestart } from './restart.ts';
import { rolloutRoutes } from './rollout-routes.ts';
import { secretsRoutes } from './secrets-route.ts';
import { readStatus, statusOfOne } from './status.ts';
import { stopsRoute } from './stops-route.ts';
import { historyOf, receiptAnswerOf, transactionAnswerOf } from './views.ts';

const BODY_LIMIT_BYTES = 64 * 1024;

/** A server without routes, which answers every fault with a refusal. */
export function bareServer(logger: FastifyBaseLogger): FastifyInstance {
  const server = fastify({
    loggerInstance: logger,
    logController: new LogController({ disableRequestLogging: true }),
    // zod checks requests and answers. Fastify would load its own compilers of JSON Schema all the same.
    schemaController: { compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas } },
    bodyLimit: BODY_LIMIT_BYTES,
    frameworkErrors: (error, _request, reply) => void invalid(reply, error.message),
  });
  server.setErrorHandler((error: { statusCode?: number; message?: string }, request, reply) => {
    if (error.statusCode !== undefined && error.statusCode < 500) return invalid(reply, error.message);
    const ofAgent = refusalOfAgent(error);
    if (ofAgent !== null) return send(reply, refused(ofAgent));
    request.log.error({ err: error }, 'a request hit an internal error');
    if (error instanceof StoreFault) return send(reply, refused(refusal(error.code, error.message)));
    return send(reply, refused(refusal('daemon-failed', error.message ?? 'a fault without a message')));
  });
  server.setNotFoundHandler((request, reply) => invalid(reply, `there is no ${request.method} ${request.url}`));
  return server;
}

/** The API over one role's socket. It decides nothing: it checks, asks and answers. */
export function apiServer(parts: ApiParts, events: EventLog, logger: FastifyBaseLogger): FastifyInstance {
  const server = bareServer(logger);
  // No answer depends on a parameter twice: which of the two was meant would be a guess.
  server.addHook('preValidation', async (request, reply) => {
    const twice = Object.entries(request.query as object).find(([, value]) => typeof value !== 'string');
    if (twice !== undefined) await invalid(reply, `${twice[0]} is given more than once`);
  });
  server.addHook('preSerialization', (_request, reply, payload: Partial<Problem>, done) => {
    if (reply.statusCode >= 400 && payload.refusal !== undefined) parts.noteRefusal?.(payload.refusal.code);
    done(null, payload);
  });

  const knows = async (target: string): Promise<Outcome<'known'>> => {
    const fleet = await parts.fleet(target);
    if (!fleet.ok || fleet.value.targets.includes(target)) return ok('known');
    if ((await parts.engine.target(target)) !== null) return ok('known');
    const elsewhere = whereElse(parts, target);
    if (elsewhere !== null) return refused(elsewhere);
    return refused(
      refusal('target-unknown', `the fleet ${fleet.value.fleet} has no target ${target}`, {
        detail: { targets: fleet.value.targets },
      }),
    );
  };

  const requesterOf = (request: FastifyRequest): Promise<Requester> => whoAsks(parts, request);

  server.get('/v1/version', async (_request, reply) => send(reply, ok(await parts.version())));
  server.get('/v1/openapi.json', async (_request, reply) => {
    const { openApiDocument } = await import('./openapi/document.ts');
    return send(reply, ok(openApiDocument()));
  });
  server.get('/v1/fleet', async (_request, reply) => send(reply, await parts.fleet()));
  const readStatusOf = statusOfOne(parts);
  server.get('/v1/status', async (request, reply) => {
    const query = readQuery(statusQuery, request.query);
    if (!query.ok) return send(reply, query);
    const { target } = query.value;
    return send(reply, ok(await (target === undefined ? readStatus(parts) : readStatusOf(target))));
  });
  server.post('/v1/commands', async (request, reply) => {
    const body = readBody(commandRequest, request.body);
    if (!body.ok) return send(reply, body);
    const known = 'target' in body.value ? await knows(body.value.target) : ok('known' as const);
    const command = { ...body.value, ...(await requesterOf(request)) };
    const checked = await checkCommand(parts, command, known);
    if (!checked.ok) return send(reply, checked);
    const gone = new AbortController();
    reply.raw.on('close', () => gone.abort());
    const needsOthers = 'target' in command ? await whyNotAlone(parts, command, gone.signal) : null;
    if (needsOthers !== null) return send(reply, needsOthers);
    const receipt =
      command.kind === 'restart'
        ? await submitRestart(parts, command, gone.signal)
        : await parts.engine.submit(command);
    return send(reply, receipt.ok ? ok(receiptAnswerOf(receipt.value)) : receipt);
  });
  server.get<{ Params: { id: string } }>('/v1/transactions/:id', async (request, reply) => {
    const view = await parts.engine.transaction(request.params.id);
    return send(
      reply,
      view === null
        ? refused(refusal('transaction-unknown', `no transaction ${request.params.id} is kept`))
        : ok(transactionAnswerOf(view)),
    );
  });
  server.get<{ Querystring: { subject?: string; limit?: string; before?: string } }>(
    '/v1/history',
    async (request, reply) => {
      const query = readQuery(historyQuery, request.query);
      if (!query.ok) return send(reply, query);
      const entries = await parts.history(query.value);
      return send(reply, ok(historyOf((await parts.version()).fleet, entries)));
    },
  );
  server.get<{ Params: { id: string } }>('/v1/inspect/:id', async (request, reply) =>
    send(reply, await inspect(parts, request.params.id)),
  );
  server.get<{ Params: { target: string }; Querystring: { source?: string } }>(
    '/v1/verify/:target',
    async (request, reply) => {
      const { target } = request.params;
      const query = readQuery(verifyQuery, request.query);
      if (!query.ok) return send(reply, query);
      const known = await knows(target);
      if (!known.ok) return send(reply, known);
      const gone = new AbortController();
      reply.raw.on('close', () => gone.abort());
      return send(reply, await parts.verify(target, query.value, gone.signal));
    },
  );
  server.get<{ Querystring: { subject?: string; all?: string } }>('/v1/incidents', async (request, reply) => {
    const query = readQuery(incidentsQuery, request.query);
    if (!query.ok) return send(reply, query);
    const { subject } = query.value;
    // The stops on the whole fleet are nobody's own, and may be unreadable.
    const isKnown = subject === undefined || subject === WHOLE_FLEET || whereElse(parts, subject) !== null;
    const known = isKnown ? ok('known') : await knows(subject);
    if (!known.ok) return send(reply, known);
    const { fleet } = await parts.version();
    const incidents = await parts.incidents(query.value);
    return send(reply, ok<Incidents>({ schema: 'idunn.incidents/v1', fleet, incidents }));
  });
  server.get('/v1/doctor', async (_request, reply) =>
    send(
      reply,
      ok<DeepReadonly<Doctor>>({
        schema: 'idunn.doctor/v1',
        checks: [
          ...(await parts.doctor()),
          ...(parts.adoptions?.doctor() ?? []),
          ...((await parts.region?.doctor()) ?? []),
          ...machineChecks(await parts.machines?.list(), parts.clock.wallMs()),
        ],
      }),
    ),
  );
  server.get('/v1/keys', async (_request, reply) =>
    send(reply, ok<Keys>({ schema: 'idunn.keys/v1', ...(await parts.keys()) })),
  );
  server.post('/v1/keys', async (request, reply) => {
    const body = readBody(keyRequest, request.body);
    return send(reply, body.ok ? await parts.createKey(body.value.target) : body);
  });
  server.post('/v1/keys/rotate', async (request, reply) => {
    const body = readBody(rotateKeyRequest, request.body);
    if (!body.ok) return send(reply, body);
    const known = await knows(body.value.target);
    return send(reply, known.ok ? await parts.rotateKey(body.value.target, await requesterOf(request)) : known);
  });
  server.post('/v1/authorizations', async (request, reply) => {
    const body = readBody(authorizationRequest, request.body);
    if (!body.ok) return send(reply, body);
    const { target, envelope } = body.value;
    const known = await knows(target);
    if (!known.ok) return send(reply, known);
    return send(reply, await parts.authorize(target, envelope, await requesterOf(request)));
  });
  server.get<{ Params: { target: string } }>('/v1/targets/:target/authorizations', async (request, reply) => {
    const known = await knows(request.params.target);
    return send(reply, known.ok ? await parts.authorizations(request.params.target) : known);
  });
  server.get<{ Params: { build: string } }>('/v1/builds/:build', async (request, reply) =>
    send(reply, await parts.build(request.params.build)),
  );
  server.post<{ Params: { build: string } }>('/v1/builds/:build/export', async (request, reply) =>
    send(reply, await parts.exportBuild(request.params.build)),
  );
  server.post('/v1/builds', async (request, reply) => {
    const body = readBody(takeBuildRequest, request.body);
    if (!body.ok) return send(reply, body);
    const known = await knows(body.value.target);
    return send(reply, known.ok ? await parts.takeBuild(body.value.target, body.value.directory) : known);
  });
  server.get('/metrics', async (_request, reply) => {
    void reply.type('text/plain; version=0.0.4');
    return send(reply, ok(await parts.metrics()));
  });
  const knowsAtHome: typeof knows = async (target) => atHome(parts, target, await knows(target));
  backupRoutes(server, parts, knows, knowsAtHome);
  offsiteRoutes(server, parts);
  batchRoutes(server, parts, knows);
  certificateRoutes(server, parts, knows);
  adoptionRoute(server, parts, knows);
  planRoutes(server, parts, knows);
  rolloutRoutes(server, parts, knows);
  releaseRoutes(server, parts);
  pushRoutes(server, parts.pushes, knows);
  artifactsRoute(server, parts, knows);
  packagesRoute(server, parts, knows);
  jobsRoutes(server, parts, knows);
  newServiceRoutes(server, parts);
  const knowsProcess =
    (command: string): typeof knows =>
    async (target) =>
      (await parts.engine.target(target))?.static ? refused(hasNoProcess(target, command)) : knowsAtHome(target);
  logsRoutes(server, parts, knows, knowsProcess('idunn logs'));
  execRoutes(server, parts, knowsProcess('idunn exec'));
  secretsRoutes(server, parts, knows, knowsAtHome);
  variablesRoutes(server, parts, knowsAtHome);
  routeSettingsRoutes(server, parts, knows);
  endingRoutes(server, parts, knows);
  regionRoutes(server, parts);
  if (parts.graphViews !== undefined) graphRoute(server, parts.graphViews);
  server.get('/v1/ladder', async (_request, reply) => send(reply, await parts.ladder()));
  eventsRoute(server, parts.engine, events);
  const live = liveRoute(server, parts, events);
  stopsRoute(server, parts, knows, live);
  machineRoutes(server, parts, live);
  return server;
}

function noSchemas(): never {
  throw new TypeError('no route has a JSON Schema');
}
