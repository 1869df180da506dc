import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { TenantSocket } from '@idunn/config';
import { type RecordStore, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { FleetSource } from '../../core/fleet/fleet-source.ts';
import { send } from '../api/answer.ts';
import type { ApiParts } from '../api/deps.ts';
import { forwardRequests } from '../api/region-routes.ts';
import { fieldsOf, patternOf, visitors, whoAsks } from '../api/requester.ts';
import { bareServer } from '../api/server.ts';
import { operatorOnly, TENANT_ROUTES, whyNotForTenant } from './permit.ts';
import { type TenantScope, tenantViews } from './views.ts';

/** The most connections on one socket, so that no tenant uses up the daemon's file descriptors. */
const CONNECTIONS_LIMIT = 256;

export interface TenantContext {
  /** Handles the requests about one target. Its hooks check the tenant's permissions. */
  readonly api: Pick<FastifyInstance, 'routing' | 'log' | 'ready'>;
  readonly parts: ApiParts;
  readonly fleet: Pick<FleetSource, 'directory' | 'read' | 'last'>;
  readonly store: Pick<RecordStore, 'history'>;
}

/**
 * The server behind a tenant's socket. The socket identifies the tenant, and nothing in a request does. A socket of
 * another member is given by its tenant alone.
 */
export function tenantGate(
  { api, parts, fleet, store }: TenantContext,
  socket: TenantSocket | Pick<TenantSocket, 'tenant'>,
): FastifyInstance {
  const { tenant } = socket;
  const gate = bareServer(api.log);
  gate.server.maxConnections = CONNECTIONS_LIMIT;
  gate.addHook('preClose', async () => gate.server.closeAllConnections());

  /** An invalid fleet.toml may have been meant to withdraw the socket, so it counts as doing so (I10). */
  const isListed = (): boolean =>
    fleet.last.faults.every(({ file }) => file !== join(fleet.directory, 'fleet.toml')) &&
    (!('actor' in socket) || (fleet.last.fleet.sockets ?? []).some((one) => isDeepStrictEqual(one, socket)));
  // Planning refuses a tenant in a cluster, but a binding can get its tenant after the deployment.
  const isOwn = (target: string): boolean =>
    fleet.last.fleet.bindings.get(target)?.binding.tenant === tenant && !parts.machines?.of(target)?.cluster;
  const scope: TenantScope = {
    tenant,
    targets: () => fleet.last.targets.filter(isOwn),
    hasTarget: isOwn,
    async owns(subject) {
      const transaction = /^(?:tx-[\w-]{1,64}|[\da-f]{8,32})$/.test(subject)
        ? await parts.engine.transaction(subject)
        : null;
      // An incarnation is TARGET@sha256:…, and a further replica TARGET~N.
      return isOwn(transaction?.target.replace(/~\d+$/, '') ?? subject.replace(/@sha256:[\da-f]{64}$/, ''));
    },
  };

  gate.addHook('onRequest', async (request, reply) => {
    await fleet.read(scope.targets()[0]);
    if (!isListed()) {
      const reason = 'fleet.toml no longer has this socket as it was opened, or has a fault.';
      return send(
        reply,
        refused(refusal('operator-only', reason, { remedy: 'Ask the operator to run idunn doctor.' })),
      );
    }
    const { actor } = await whoAsks(parts, { socket: request.socket, raw: request.raw, body: null });
    visitors.set(request.raw, {
      actor: 'actor' in socket ? `socket:${socket.actor}/${actor}` : actor,
      tenant,
      rights: 'tenant',
      sees: (target) => isListed() && isOwn(target),
      whyNotListed: (routed) => (Object.hasOwn(TENANT_ROUTES, patternOf(routed)) ? null : operatorOnly()),
      whyNotPermitted: (routed) =>
        whyNotForTenant(
          patternOf(routed),
          { params: fieldsOf(routed.params), query: fieldsOf(routed.query), body: fieldsOf(routed.body) },
          { ...scope, nowMs: parts.clock.wallMs() },
        ),
    });
    if (!request.is404) return undefined;
    void reply.hijack();
    api.routing(request.raw, reply.raw);
    return reply;
  });
  forwardRequests(gate, parts);
  tenantViews(gate, parts, store, scope);
  return gate;
}
