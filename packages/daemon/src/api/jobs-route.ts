import type { DeepReadonly, JobRun, Jobs } from '@idunn/client';
import { ok, refused } from '@idunn/kernel';
import { jobRunRequest } from '@idunn/schemas';
import type { FastifyInstance } from 'fastify';
import { notAttached } from '../machines/refusals.ts';
import { readBody, send } from './answer.ts';
import type { KnowsTarget } from './logs-route.ts';
import type { ApiParts } from './parts.ts';
import { whoAsks } from './requester.ts';

export function jobsRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  server.get<{ Params: { target: string } }>('/v1/targets/:target/jobs', async ({ params: { target } }, reply) => {
    const known = await knows(target);
    if (!known.ok) return send(reply, known);
    const answer: DeepReadonly<Jobs> = { schema: 'idunn.job-list/v1', target, jobs: await parts.engine.jobs(target) };
    return send(reply, ok(answer));
  });
  server.post('/v1/job-runs', async (request, reply) => {
    const body = readBody(jobRunRequest, request.body);
    if (!body.ok) return send(reply, body);
    const { target, job } = body.value;
    const known = await knows(target);
    if (!known.ok) return send(reply, known);
    // The run would be recorded as begun, and start whenever the machine is back.
    const machine = parts.machines?.of(target);
    if (machine && machine.state !== 'attached') return send(reply, refused(notAttached(machine.name)));
    const run = await parts.engine.runJob({ target, job, ...(await whoAsks(parts, request)) });
    if (!run.ok) return send(reply, run);
    const answer: JobRun = { schema: 'idunn.job-run/v1', target, job, run: run.value, result: null };
    return send(reply, ok(answer));
  });
}
