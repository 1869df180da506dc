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
      const requestedName = target ?? subject;
      if (
        requestedName !== undefined &&
        !(target === undefined ? await scope.owns(requestedName) : scope.hasTarget(requestedName))
      ) {
        return send(reply, refused(notOwn(requestedName, scope.tenant)));
      }
      return send(reply, await answer(requestedName === undefined ? scope.targets() : [requestedName], query.value));
    });
  }

  view('/v1/fleet', z.object({}), async (targets) => {
    const { fleet, machine, directory } = await parts.version();
    const tenantFields = { targets, profiles: {}, faults: [] };
    return ok<DeepReadonly<FleetAnswer>>({ schema: 'idunn.fleet-view/v1', fleet, machine, directory, ...tenantFields });
  });
  view('/v1/status', statusQuery, async (targetNames) => {
    const stateVersion = await parts.engine.stateVersion();
    const targets = await readTargets(parts, targetNames);
    const fleetStatus = await readFleetStatus(parts, await parts.fleet(targetNames[0]), targets);
    const { schema, fleet, machine, directory, daemon, separation } = fleetStatus;
    const fleetFields = { schema, fleet, machine, directory, daemon, separation };
    return ok<DeepReadonly<Status>>({ ...fleetFields, faults: [], incidents: [], stateVersion, targets });
  });
  view('/v1/history', historyQuery, async (subjects, query) => {
    const { limit, before } = query;
    const page = { limit, newestFirst: true, ...(before !== undefined && { after: before }) };
    const tenantTargets = new Set(scope.targets());
    const newestEntries = [];
    // A transaction's entries are stored under its target. The operator's view adds those of the whole fleet.
    for (const subject of subjects) {
      if (tenantTargets.has(subject)) {
        const entries = await store.history({ ...page, subject });
        // Show only what happened after the last removal of a service with this name.
        const removalSequence = (await lastRemoval(subject))?.sequence ?? 0;
        newestEntries.push(...entries.filter(({ sequence }) => sequence > removalSequence));
      } else newestEntries.push(...(await parts.history(query)));
      newestEntries.sort((a, b) => b.sequence - a.sequence).splice(limit);
    }
    const entries = newestEntries.filter(({ subject }) => tenantTargets.has(subject));
    const answer = historyOf((await parts.version()).fleet, entries);
    return ok({ ...answer, ...(query.brief === 'true' && commitSubjectsOf(parts, entries)) });
  });
  view('/v1/incidents', incidentsQuery, async (subjects, { all }) => {
    const incidents: Incidents['incidents'] = [];
    for (const subject of subjects) {
      const removedMs = (all ? await lastRemoval(subject) : null)?.atMs ?? 0;
      const subjectIncidents = await parts.incidents({ subject, all });
      incidents.push(
        ...subjectIncidents.filter(({ since, closedAt }) => closedAt === null || Date.parse(since) > removedMs),
      );
    }
    return ok<Incidents>({ schema: 'idunn.incidents/v1', fleet: (await parts.version()).fleet, incidents });
  });
  view('/v1/secrets', statusQuery, async (targets) => {
    const secrets: SecretList['secrets'] = [];
    for (const target of targets) secrets.push(...(await parts.secrets.list(target)).secrets);
    return ok<SecretList>({ schema: 'idunn.secrets/v1', secrets });
  });
}
