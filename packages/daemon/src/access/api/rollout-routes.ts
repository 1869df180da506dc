import { ok, refusal, refused } from '@idunn/kernel';
import { steerVerb } from '@idunn/schemas';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from './deps.ts';
import { type KnowsTarget, serving } from './serve.ts';

export function rolloutRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const serve = serving(server, parts);
  serve('getRollout', {}, async ({ params: { target } }) => {
    const view = await parts.engine.rollouts.view(target);
    const isRunning = view !== null && view.state !== 'promoted' && view.state !== 'aborted';
    // The records of that rollout are on another machine, and this one may have an older rollout.
    const inRegion = parts.region?.view()?.services.find(({ service }) => service === target);
    if (!isRunning && inRegion?.endedRollout !== undefined) {
      const remedy = `To begin again, repeat idunn up for ${target}.`;
      return refused(refusal('rollout-interrupted', inRegion.endedRollout, { remedy }));
    }
    if (view !== null) return ok({ schema: 'idunn.rollout-view/v1', ...view });
    const known = await knows(target);
    return known.ok ? refused(refusal('no-rollout', `No deployment of ${target} has had stages.`)) : known;
  });
  for (const verb of steerVerb.options) {
    serve(`${verb}Rollout`, { knows }, async ({ params: { target }, body, by }) => {
      const taken = await parts.engine.rollouts.steer({ ...body, target, verb, ...(await by()) });
      return taken.ok ? ok({ schema: 'idunn.rollout-receipt/v1', ...taken.value }) : taken;
    });
  }
}
