import { ok, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import { notAttached } from '../../hosts/machines/refusals.ts';
import type { ApiParts } from './deps.ts';
import { type KnowsTarget, serving } from './serve.ts';

export function jobsRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const serve = serving(server, parts);
  serve('listJobs', { knows }, async ({ params: { target } }) =>
    ok({ schema: 'idunn.job-list/v1', target, jobs: await parts.engine.jobs(target) }),
  );
  serve('runJob', { knows }, async ({ body: { target, job }, by }) => {
    // On a silent machine, the run would be recorded as begun and start at some unknown later time.
    const machine = parts.machines?.of(target);
    if (machine && machine.state !== 'attached') return refused(notAttached(machine.name, 'cluster' in machine));
    const run = await parts.engine.runJob({ target, job, ...(await by()) });
    return run.ok ? ok({ schema: 'idunn.job-run/v1', target, job, run: run.value, result: null }) : run;
  });
}
