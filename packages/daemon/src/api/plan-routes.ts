import { type Outcome, ok } from '@idunn/kernel';
import type { AnyPlan } from '@idunn/release';
import { planRequest, rollbackPlanRequest } from '@idunn/schemas';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { readBody, send } from './answer.ts';
import type { ApiParts } from './parts.ts';
import { whoAsks } from './requester.ts';

/** What a deployment or a rollback would run, and what a rollback could go to. */
export function planRoutes(
  server: FastifyInstance,
  parts: ApiParts,
  knows: (target: string) => Promise<Outcome<'known'>>,
): void {
  async function answer<T>(
    reply: FastifyReply,
    target: string,
    ask: (signal: AbortSignal) => Promise<Outcome<T>>,
  ): Promise<unknown> {
    const known = await knows(target);
    if (!known.ok) return send(reply, known);
    const gone = new AbortController();
    reply.raw.on('close', () => gone.abort());
    return send(reply, await ask(gone.signal));
  }

  async function preview(plan: AnyPlan): ReturnType<ApiParts['compared']> {
    const waits = parts.waitsOf?.(plan);
    const upcoming = parts.upcomingOf?.(plan) ?? [];
    return { ...(await parts.compared(plan)), ...(waits && { waits }), ...(upcoming.length > 0 && { upcoming }) };
  }

  server.post('/v1/plan', async (request, reply) => {
    const body = readBody(planRequest, request.body);
    if (!body.ok) return send(reply, body);
    const { target, ref, artifacts = [] } = body.value;
    const broughtBy = artifacts.length === 0 ? '' : (await whoAsks(parts, request)).actor;
    const prebuilt = artifacts.map((artifact) => ({ ...artifact, broughtBy }));
    return answer(reply, target, async (signal) => {
      const planned = await parts.plan(target, ref, signal, { prebuilt });
      if (!planned.ok) return planned;
      const stateChange = await parts.stateChange(planned.value);
      const policy = await parts.policyOf?.(planned.value);
      const more = { ...(stateChange !== null && { stateChange }), ...(policy && { policy }) };
      return ok({ ...(await preview(planned.value)), ...more });
    });
  });
  server.post('/v1/plan/rollback', async (request, reply) => {
    const body = readBody(rollbackPlanRequest, request.body);
    if (!body.ok) return send(reply, body);
    const { target, to } = body.value;
    return answer(reply, target, async (signal) => {
      const planned = await parts.rollbackPlan(target, to, signal);
      return planned.ok ? ok(await preview(planned.value)) : planned;
    });
  });
  server.get<{ Params: { target: string } }>('/v1/targets/:target/releases', async ({ params: { target } }, reply) =>
    answer(reply, target, async (signal) => ok(await parts.releases(target, signal))),
  );
}
