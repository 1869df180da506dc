import { hasNoProcess, WHOLE_FLEET } from '@idunn/authority';
import type { Problem } from '@idunn/client';
import { type Outcome, ok, refusal, refused, StoreFault } from '@idunn/kernel';
import { subcode } from '@idunn/kernel/messages';
import { PROGRESS_HEADER } from '@idunn/schemas/answer';
import { type FastifyBaseLogger, type FastifyInstance, type FastifyReply, fastify, LogController } from 'fastify';
import { storeConsents } from '../../apps/consents.ts';
import { domainRoutes } from '../../apps/domains/routes.ts';
import { execRoutes } from '../../apps/exec/routes.ts';
import { terminalRoutes } from '../../apps/exec/terminal-routes.ts';
import { jobSettingsRoutes } from '../../apps/jobs/routes.ts';
import { linkRoutes } from '../../apps/links/routes.ts';
import { newServiceRoutes } from '../../apps/new-service/routes.ts';
import { previewRoutes } from '../../apps/previews/routes.ts';
import { whyNotFromPage } from '../../apps/project-binding/machine-grants.ts';
import { projectBindingRoutes } from '../../apps/project-binding/routes.ts';
import { routeSettingsRoutes } from '../../apps/routes/api.ts';
import { settingsRoutes } from '../../apps/settings/routes.ts';
import { sharedRoutes } from '../../apps/shared/routes.ts';
import { stagingRoute } from '../../apps/staging/route.ts';
import { variablesRoutes } from '../../apps/variables/routes.ts';
import { backupTransferRoutes } from '../../data/backups/transfer-routes.ts';
import { databaseRoutes } from '../../data/servers/database-routes.ts';
import { batchRoutes, whyNotAlone } from '../../deploy/batches/routes.ts';
import { firstDeploymentRoutes } from '../../deploy/first-deployment/routes.ts';
import { lookRoutes } from '../../deploy/look/routes.ts';
import { packagesRoute } from '../../deploy/registry/route.ts';
import { tryRoute } from '../../deploy/try/route.ts';
import { machineChecks } from '../../hosts/machines/checks.ts';
import { refusalOfAgent } from '../../hosts/machines/refusals.ts';
import { machineSetupRoutes } from '../../hosts/machines/routes.ts';
import { moveRoutes } from '../../hosts/move/routes.ts';
import { adoptionRoute } from './adoption-route.ts';
import { invalid, send } from './answer.ts';
import { artifactsRoute } from './artifacts-route.ts';
import { backupRoutes } from './backup-routes.ts';
import { commitSubjectsOf, historyPage } from './brief-history.ts';
import { certificateRoutes } from './certificate-routes.ts';
import { refuseEndedKeys } from './deploy-keys.ts';
import type { ApiParts } from './deps.ts';
import { checkCommand, endingRoutes } from './ending-routes.ts';
import type { EventLog } from './event-log.ts';
import { eventsRoute } from './events-route.ts';
import { hiddenUntilMs } from './history.ts';
import { inspect } from './inspect.ts';
import { jobsRoutes } from './jobs-route.ts';
import { liveRoute } from './live-route.ts';
import { logsRoutes } from './logs-route.ts';
import { machineRoutes } from './machine-routes.ts';
import { planRoutes } from './plan-routes.ts';
import { pushRoutes } from './push-routes.ts';
import { atHome, fetchPrevious, forwardRequests, regionRoutes, whereElse } from './region-routes.ts';
import { releaseRoutes } from './release-routes.ts';
import { isGuest, isSession, patternOf, visitors } from './requester.ts';
import { submitRestart } from './restart.ts';
import { withRestoreFiles } from './restore-command.ts';
import { rolloutRoutes } from './rollout-routes.ts';
import { secretsRoutes } from './secrets-route.ts';
import type { ApiReply } from './serve.ts';
import { serving } from './serve.ts';
import { readStatus, statusOfOne } from './status.ts';
import { stopsRoute } from './stops-route.ts';
import { usageRoutes } from './usage-routes.ts';
import { historyOf, receiptAnswerOf, transactionAnswerOf } from './views.ts';

const BODY_LIMIT_BYTES = 64 * 1024;

/** A server without routes, which answers every fault with a refusal. */
export function bareServer(logger: FastifyBaseLogger): FastifyInstance {
  const server = fastify({
    loggerInstance: logger,
    logController: new LogController({ disableRequestLogging: true }),
    // zod checks requests and answers. These stubs keep Fastify from loading its own JSON Schema compilers.
    schemaController: { compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas } },
    bodyLimit: BODY_LIMIT_BYTES,
    frameworkErrors: (error, _request, reply) => void invalid(reply, error.message),
  });
  server.setErrorHandler((error: { statusCode?: number; message?: string }, request, reply) => {
    if (error.statusCode !== undefined && error.statusCode < 500) return invalid(reply, error.message);
    const agentRefusal = refusalOfAgent(error);
    if (agentRefusal !== null) return send(reply, refused(agentRefusal));
    request.log.error({ err: error }, 'a request hit an internal error');
    if (error instanceof StoreFault) return send(reply, refused(refusal(error.code, error.message)));
    return send(reply, refused(refusal('daemon-failed', error.message ?? 'a fault without a message')));
  });
  server.setNotFoundHandler((request, reply) => {
    const reason = `there is no ${request.method} ${request.url}`;
    return send(reply, refused(refusal('request-invalid', reason, { detail: subcode('unknown-route') })));
  });
  return server;
}

/** The HTTP API. It validates requests and passes them on, and makes no decisions. */
export function apiServer(parts: ApiParts, events: EventLog, logger: FastifyBaseLogger): FastifyInstance {
  const server = bareServer(logger);
  // The first hook covers streams and forwarded answers. The second sees a `fleet.toml` that the request has reread.
  const nameProgress = ({ raw }: FastifyReply): void => {
    if (!raw.headersSent) raw.setHeader(PROGRESS_HEADER, parts.printsStages?.() ? 'stages' : 'phases');
  };
  server.addHook('onRequest', (_request, reply, done) => {
    nameProgress(reply);
    done();
  });
  server.addHook('onSend', (_request, reply, _payload, done) => {
    nameProgress(reply);
    done();
  });
  // Refuse a repeated query parameter, because it is ambiguous.
  server.addHook('preValidation', async (request, reply) => {
    const repeated = Object.entries(request.query as object).find(([, value]) => typeof value !== 'string');
    if (repeated !== undefined) await invalid(reply, `${repeated[0]} is given more than once`);
  });
  forwardRequests(server, parts);
  refuseEndedKeys(server, parts);
  server.addHook('preSerialization', (request, reply, payload: Partial<Problem>, done) => {
    // Every `idunn up` asks whether there is a region. The answer "no" is not a refusal to alert on.
    const isCounted = reply.statusCode >= 400 && patternOf(request) !== 'GET /v1/region';
    if (isCounted && payload.refusal !== undefined) parts.noteRefusal?.(payload.refusal.code);
    done(null, payload);
  });

  /** Refuses a target that neither the bindings nor the records have. If the fleet is unreadable, any name passes. */
  const knows = async (target: string): Promise<Outcome<'known'>> => {
    const fleet = await parts.fleet(target);
    if (!fleet.ok || fleet.value.targets.includes(target)) return ok('known');
    if ((await parts.engine.target(target)) !== null) return ok('known');
    const elsewhere = whereElse(parts, target);
    if (elsewhere !== null) return refused(elsewhere);
    return refused(
      refusal('target-unknown', `the fleet ${fleet.value.fleet} has no service ${target}`, {
        detail: { targets: fleet.value.targets, unknownName: target },
      }),
    );
  };

  const serve = serving(server, parts);
  serve('getVersion', {}, async () => ok(await parts.version()));
  serve('getOpenApi', {}, async () =>
    ok((await import('./openapi/document.ts')).openApiDocument() as ApiReply<'getOpenApi'>),
  );
  serve('getFleet', {}, () => parts.fleet());
  const readStatusOf = statusOfOne(parts);
  serve('getStatus', {}, async ({ query: { target }, request }) => {
    const status = await (target === undefined ? readStatus(parts) : readStatusOf(target));
    return ok(isGuest(request) ? { ...status, faults: [], incidents: [], batches: [], machines: [] } : status);
  });
  serve('command', {}, async ({ body, request, by, signal }) => {
    const targetCheck = 'target' in body ? await knows(body.target) : ok('known' as const);
    const transaction = 'transaction' in body ? await parts.engine.transaction(body.transaction) : null;
    const resolvedBody =
      body.kind === 'restore' && targetCheck.ok
        ? await withRestoreFiles(parts, body, await hiddenUntilMs(parts, request, body.target))
        : ok(body);
    if (!resolvedBody.ok) return resolvedBody;

    const command = { ...resolvedBody.value, ...(transaction && { transaction: transaction.id }), ...(await by()) };
    const checked = await checkCommand(parts, command, targetCheck);
    if (!checked.ok) return checked;
    if (command.kind === 'up' && isSession(request) && parts.drafting !== undefined) {
      const pageRefusal = await whyNotFromPage(parts.drafting.context, command);
      if (pageRefusal !== null) return refused(pageRefusal);
    }

    const consented = 'accept' in command ? await storeConsents(parts, command, command.kind === 'remove') : null;
    if (consented?.ok === false) return consented;

    const previousRelease = command.kind === 'rollback' && (await fetchPrevious(parts, command));
    if (previousRelease && !previousRelease.ok) return previousRelease;
    const untried = command.kind === 'up' ? await parts.whyUntried?.(command, signal) : null;
    if (untried) return untried;
    const needsOthers = 'target' in command ? await whyNotAlone(parts, command, signal) : null;
    if (needsOthers !== null) return needsOthers;

    if (command.kind === 'up' && command.checkpoint !== undefined)
      await parts.checkpoints?.tie(command.target, command.checkpoint, {
        operation: command.operationId,
        isLeft: false,
      });
    const receipt = await (command.kind === 'restart'
      ? submitRestart(parts, command, signal)
      : parts.engine.submit(command));
    return receipt.ok ? ok(receiptAnswerOf(receipt.value)) : receipt;
  });
  serve('getTransaction', {}, async ({ params: { id } }) => {
    const view = await parts.engine.transaction(id);
    if (view === null) return refused(refusal('transaction-unknown', `no transaction ${id} is kept`));
    return ok({ ...transactionAnswerOf(view), ...parts.deploymentLogs?.reportOf(view) });
  });
  serve('getHistory', {}, async ({ query, request }) => {
    const visibleServices = visitors.get(request.raw)?.services;
    const { entries: all, ...paging } = await historyPage(
      { history: (page) => parts.history(page, visibleServices) },
      query,
    );
    const entries = all.filter(({ subject }) => subject !== WHOLE_FLEET || !isGuest(request));
    const view = historyOf((await parts.version()).fleet, entries);
    return ok({ ...view, ...paging, ...(query.brief === 'true' && commitSubjectsOf(parts, entries)) });
  });
  serve('inspect', {}, ({ params, request }) =>
    inspect(parts, params.id, visitors.get(request.raw)?.sees === undefined && !isGuest(request)),
  );
  serve('verify', { knows }, ({ params, query, signal }) => parts.verify(params.target, query, signal));
  serve('listIncidents', {}, async ({ query, request }) => {
    const { subject } = query;
    // A stop on the whole fleet may be unreadable. Its incident belongs to no target, so that subject is accepted too.
    const isKnown = subject === undefined || subject === WHOLE_FLEET || whereElse(parts, subject) !== null;
    const known = isKnown ? ok('known') : await knows(subject);
    if (!known.ok) return known;
    const { fleet } = await parts.version();
    const incidents = [];
    for (const incident of await parts.incidents(query)) {
      if (!incident.closedAt || Date.parse(incident.since) >= (await hiddenUntilMs(parts, request, incident.subject)))
        incidents.push(incident);
    }
    return ok({ schema: 'idunn.incidents/v1', fleet, incidents });
  });
  serve('getDoctor', {}, async () =>
    ok({
      schema: 'idunn.doctor/v1',
      checks: [
        ...(await parts.doctor()),
        ...(parts.adoptions?.doctor() ?? []),
        ...((await parts.region?.doctor()) ?? []),
        ...machineChecks(await parts.machines?.list(), parts.clock.wallMs()),
      ],
    }),
  );
  serve('checkPostgres', { knows }, ({ params }) => parts.postgres(params.target));
  serve('listKeys', {}, async () => ok({ schema: 'idunn.keys/v1', ...(await parts.keys()) }));
  serve('createKey', {}, ({ body }) => parts.createKey(body.target));
  serve('rotateKey', { knows }, async ({ body, by }) => parts.rotateKey(body.target, await by()));
  serve('authorize', { knows }, async ({ body, by }) => parts.authorize(body.target, body.envelope, await by()));
  serve('listAuthorizations', { knows }, ({ params }) => parts.authorizations(params.target));
  serve('getBuild', {}, ({ params }) => parts.build(params.build));
  serve('exportBuild', {}, ({ params }) => parts.exportBuild(params.build));
  serve('takeBuild', { knows }, ({ body }) => parts.takeBuild(body.target, body.directory));
  usageRoutes(server, parts, knows);
  serve('getTraffic', {}, async () => ok({ requests: await parts.requestCounts() }));
  serve('getMetrics', {}, async ({ reply }) => {
    void reply.type('text/plain; version=0.0.4');
    return ok(await parts.metrics());
  });
  const knowsAtHome: typeof knows = async (target) => atHome(parts, target, await knows(target));
  backupRoutes(server, parts, knows, knowsAtHome);
  backupTransferRoutes(server, parts, knowsAtHome);
  databaseRoutes(server, parts, knowsAtHome);
  batchRoutes(server, parts, knows);
  certificateRoutes(server, parts, knows);
  adoptionRoute(server, parts, knows);
  planRoutes(server, parts, knows);
  tryRoute(server, parts, knows);
  lookRoutes(server, parts, knows);
  rolloutRoutes(server, parts, knows);
  releaseRoutes(server, parts);
  pushRoutes(server, parts, knows);
  artifactsRoute(server, parts, knows);
  packagesRoute(server, parts, knows);
  jobsRoutes(server, parts, knows);
  newServiceRoutes(server, parts, knowsAtHome);
  firstDeploymentRoutes(server, parts, knowsAtHome);
  const knowsProcess =
    (command: string): typeof knows =>
    async (target) =>
      (await parts.engine.target(target))?.static ? refused(hasNoProcess(target, command)) : knowsAtHome(target);
  logsRoutes(server, parts, knows, knowsProcess('idunn logs'));
  execRoutes(server, parts, knowsProcess('idunn exec'));
  terminalRoutes(server, parts, knowsProcess('idunn exec'));
  secretsRoutes(server, parts, knows, knowsAtHome);
  variablesRoutes(server, parts, knowsAtHome);
  sharedRoutes(server, parts, knowsAtHome);
  projectBindingRoutes(server, parts, knowsAtHome);
  jobSettingsRoutes(server, parts, knowsAtHome);
  domainRoutes(server, parts, knowsAtHome);
  linkRoutes(server, parts, knowsAtHome);
  settingsRoutes(server, parts, knowsAtHome);
  previewRoutes(server, parts, knowsAtHome);
  moveRoutes(server, parts, knows);
  stagingRoute(server, parts, knows);
  routeSettingsRoutes(server, parts, knows);
  endingRoutes(server, parts, knows);
  regionRoutes(server, parts);
  const { graphViews } = parts;
  if (graphViews !== undefined) {
    serve('getGraph', {}, async ({ query, signal }) => {
      const graph = await graphViews.view(query.subject?.slice(0, 200) ?? null, signal);
      return graph.ok && query.signed ? ok(await graphViews.sign(graph.value)) : graph;
    });
  }
  serve('getLadder', {}, () => parts.ladder());
  eventsRoute(server, parts, events);
  const live = liveRoute(server, parts, events);
  stopsRoute(server, parts, knows, live);
  machineSetupRoutes(server, parts);
  machineRoutes(server, parts, live);
  return server;
}

function noSchemas(): never {
  throw new TypeError('no route has a JSON Schema');
}
