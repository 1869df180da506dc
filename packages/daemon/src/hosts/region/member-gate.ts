import type { FastifyInstance } from 'fastify';
import { invalid } from '../../access/api/answer.ts';
import { ownerIn } from '../../access/api/inspect.ts';
import { forwarded, visitors } from '../../access/api/requester.ts';
import { bareServer } from '../../access/api/server.ts';
import { sessionVisitor } from '../../access/page/visitor.ts';
import { type TenantContext, tenantGate } from '../../access/tenants/gate.ts';
import { PRODUCTION_PATH, serveProduction } from '../../apps/staging/member-production.ts';
import { CALLER_HEADER, readCaller } from './caller.ts';

const TENANT_GATES_KEPT = 256;

/**
 * The server behind the member socket. The router admits only callers that have the region's key. Each request then
 * passes the same checks as if its caller had made it on this machine.
 */
export function memberGate(context: TenantContext, serving: Promise<void>): FastifyInstance {
  const { api, parts } = context;
  const gate = bareServer(api.log);
  gate.addHook('preClose', async () => gate.server.closeAllConnections());
  const sessionDeps = { clock: parts.clock, targetOf: ownerIn(parts), apps: parts };
  const tenantGates = new Map<string, FastifyInstance>();

  function gateOf(tenant: string): FastifyInstance {
    const tenantServer = tenantGates.get(tenant) ?? tenantGate(context, { tenant });
    if (tenantGates.size >= TENANT_GATES_KEPT) tenantGates.clear();
    tenantGates.set(tenant, tenantServer);
    return tenantServer;
  }

  gate.addHook('onRequest', async ({ raw }, reply) => {
    const caller = readCaller(raw);
    if (caller === null) return invalid(reply, `${CALLER_HEADER} names no caller that this version knows`);
    const { rights, tenant } = caller;
    await serving;
    forwarded.set(raw, caller);
    if (raw.url === PRODUCTION_PATH && rights === 'operator') return undefined;
    if (typeof rights !== 'string') visitors.set(raw, sessionVisitor(caller, rights, sessionDeps));
    const server = rights === 'tenant' ? gateOf(tenant) : api;
    await server.ready();
    void reply.hijack();
    server.routing(raw, reply.raw);
    return reply;
  });
  serveProduction(gate, parts);
  return gate;
}
