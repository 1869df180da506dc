import type { DeepReadonly, FleetAnswer, Incidents, SecretList, Status } from '@idunn/client';
import { type Outcome, ok, type RecordStore, refused } from '@idunn/kernel';
import { historyQuery, incidentsQuery, statusQuery } from '@idunn/schemas/shapes';
import type { FastifyInstance } from 'fastify';
import { z } from 'zod';
import { readQuery, send } from '../api/answer.ts';
import { commitSubjectsOf } from '../api/brief-history.ts';
import type { ApiParts } from '../api/deps.ts';
import { readFleetStatus, readTargets } from '../api/status.ts';
import { historyOf } from '../api/views.ts';
import { notOwn, type Tenancy } from './permit.ts';
import { lastRemovals } from './removals.ts';

export interface TenantScope extends Omit<Tenancy, 'nowMs'> {
  /** The tenant's targets, as the bindings were last read. */
  targets(): readonly string[];
}

/**
 * The tenant's versions of the fleet-wide routes. Each response is built field by field from the tenant's own targets,
 * so that a field added to the operator's response does not leak.
 */
export function tenantViews(
  gate: FastifyInstance,
  parts: ApiParts,
  store: Pick<RecordStore, 'history'>,
  scope: TenantScope,
): void {
  const lastRemoval = lastRemovals(store);

  function view<Query extends { readonly target?: string; readonly subject?: string }, T>(
    path: string,
    schema: z.ZodType<Query>,
    answer: (subjects: readonly string[], query: Query) => Promise<Outcome<T>>,
  ): void {
    gate.get(path, async (request, reply) => {
      const query = readQuery(schema, request.query);
      if (!query.ok) return send(reply, query);
      const { target, subject } = query.value;
      const named = target ?? subject;
      if (named !== undefined && !(target === undefined ? await scope.owns(named) : scope.hasTarget(named))) {
        return send(reply, refused(notOwn(named, scope.tenant)));
      }
      return send(reply, await answer(named === undefined ? scope.targets() : [named], query.value));
    });
  }

  view('/v1/fleet', z.object({}), async (targets) => {
    const { fleet, machine, directory } = await parts.version();
    const own = { targets, profiles: {}, faults: [] };
    return ok<DeepReadonly<FleetAnswer>>({ schema: 'idunn.fleet-view/v1', fleet, machine, directory, ...own });
  });
  view('/v1/status', statusQuery, async (own) => {
    const stateVersion = await parts.engine.stateVersion();
    const targets = await readTargets(parts, own);
    const whole = await readFleetStatus(parts, await parts.fleet(own[0]), targets);
    const { schema, fleet, machine, directory, daemon, separation } = whole;
    const about = { schema, fleet, machine, directory, daemon, separation };
    return ok<DeepReadonly<Status>>({ ...about, faults: [], incidents: [], stateVersion, targets });
  });
  view('/v1/history', historyQuery, async (subjects, query) => {
    const { limit, before } = query;
    const page = { limit, newestFirst: true, ...(before !== undefined && { after: before }) };
    const own = new Set(scope.targets());
    const found = [];
    // A transaction's entries are stored under its target. The operator's view adds those of the whole fleet.
    for (const subject of subjects) {
      if (own.has(subject)) {
        const entries = await store.history({ ...page, subject });
        const removed = (await lastRemoval(subject))?.sequence ?? 0;
        found.push(...entries.filter(({ sequence }) => sequence > removed));
      } else found.push(...(await parts.history(query)));
      found.sort((a, b) => b.sequence - a.sequence).splice(limit);
    }
    const entries = found.filter(({ subject }) => own.has(subject));
    const answer = historyOf((await parts.version()).fleet, entries);
    return ok({ ...answer, ...(query.brief === 'true' && commitSubjectsOf(parts, entries)) });
  });
  view('/v1/incidents', incidentsQuery, async (subjects, { all }) => {
    const incidents: Incidents['incidents'] = [];
    for (const subject of subjects) {
      const removedMs = (all ? await lastRemoval(subject) : null)?.atMs ?? 0;
      const found = await parts.incidents({ subject, all });
      incidents.push(...found.filter(({ since, closedAt }) => closedAt === null || Date.parse(since) > removedMs));
    }
    return ok<Incidents>({ schema: 'idunn.incidents/v1', fleet: (await parts.version()).fleet, incidents });
  });
  view('/v1/secrets', statusQuery, async (targets) => {
    const secrets: SecretList['secrets'] = [];
    for (const target of targets) secrets.push(...(await parts.secrets.list(target)).secrets);
    return ok<SecretList>({ schema: 'idunn.secrets/v1', secrets });
  });
}
