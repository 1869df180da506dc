import type { AnyPlan } from '@idunn/config';
import { ok } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from './deps.ts';
import { fetchPrevious } from './region-routes.ts';
import { type KnowsTarget, serving } from './serve.ts';

export function planRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  async function preview(plan: AnyPlan): ReturnType<ApiParts['compared']> {
    const waits = parts.waitsOf?.(plan);
    const upcoming = parts.upcomingOf?.(plan) ?? [];
    const warnings = parts.warningsOf?.(plan) ?? [];
    const lists = { ...(upcoming.length > 0 && { upcoming }), ...(warnings.length > 0 && { warnings }) };
    const commitSubject = parts.subjectOf?.(plan.target, plan.source.commit);
    return {
      ...(await parts.compared(plan)),
      ...(waits && { waits }),
      ...(commitSubject && { commitSubject }),
      ...lists,
    };
  }

  const serve = serving(server, parts);
  serve('plan', { knows }, async ({ body: { target, ref, artifacts = [], updateTools }, by, signal }) => {
    const broughtBy = artifacts.length === 0 ? '' : (await by()).actor;
    const prebuilt = artifacts.map((artifact) => ({ ...artifact, broughtBy }));
    const planned = await parts.plan(target, ref, signal, { prebuilt, ...(updateTools && { updateTools }) });
    if (!planned.ok) return planned;

    const change = await parts.stateChange(planned.value);
    // The lease row may be unreadable only because its database server does not run yet. If the deployment starts other
    // services first, the answer leaves that refusal out.
    const mayAwaitServer = change?.refusal?.code === 'lease-row-unreadable' && 'graph' in planned.value;
    const order = mayAwaitServer ? await parts.graph.orderUp([{ target, ref }], signal) : null;
    const stateChange = order?.ok === true && order.value.targets.length > 1 ? null : change;

    const policy = await parts.policyOf?.(planned.value);
    const project = 'state' in planned.value ? await parts.projectOf?.(target, false, planned.value) : undefined;
    const folders = project?.largeFolders && { largeFolders: project.largeFolders };
    const more = { ...folders, ...(stateChange !== null && { stateChange }), ...(policy && { policy }) };
    return ok({ ...(await preview(planned.value)), ...more });
  });
  serve('planRollback', { knows }, async ({ body, signal }) => {
    const fetched = await fetchPrevious(parts, body);
    if (fetched?.ok === false) return fetched;
    const planned = await parts.rollbackPlan(body.target, body.to, signal);
    return planned.ok ? ok(await preview(planned.value)) : planned;
  });
  serve('listReleases', { knows }, async ({ params, signal }) => ok(await parts.releases(params.target, signal)));
}
