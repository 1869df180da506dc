import type { DeepReadonly, RolloutAnswer, RolloutReceipt, RolloutRequest } from '@idunn/client';
import { ok, refusal, refused } from '@idunn/kernel';
import { advanceRequest, steerRequest, steerVerb } from '@idunn/schemas';
import type { FastifyInstance } from 'fastify';
import { readBody, send } from './answer.ts';
import type { KnowsTarget } from './logs-route.ts';
import type { ApiParts } from './parts.ts';
import { whoAsks } from './requester.ts';

type OfTarget = { Params: { target: string } };

/** A target's newest rollout, and the four ways to steer it. */
export function rolloutRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  server.get<OfTarget>('/v1/targets/:target/rollout', async ({ params: { target } }, reply) => {
    const view = await parts.engine.rollouts.view(target);
    if (view !== null)
      return send(reply, ok<DeepReadonly<RolloutAnswer>>({ schema: 'idunn.rollout-view/v1', ...view }));
    const known = await knows(target);
    return send(reply, known.ok ? refused(refusal('no-rollout', `No deployment of ${target} has had stages.`)) : known);
  });
  for (const verb of steerVerb.options) {
    server.post<OfTarget>(`/v1/targets/:target/rollout/${verb}`, async (request, reply) => {
      const { target } = request.params;
      const body = readBody<RolloutRequest>(verb === 'advance' ? advanceRequest : steerRequest, request.body);
      if (!body.ok) return send(reply, body);
      const known = await knows(target);
      if (!known.ok) return send(reply, known);
      const taken = await parts.engine.rollouts.steer({
        ...body.value,
        target,
        verb,
        ...(await whoAsks(parts, request)),
      });
      return send(reply, taken.ok ? ok<RolloutReceipt>({ schema: 'idunn.rollout-receipt/v1', ...taken.value }) : taken);
    });
  }
}
