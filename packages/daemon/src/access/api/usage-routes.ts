import type { ServiceSummary } from '@idunn/client';
import { type Outcome, ok, refusal, refused, within } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import { IDUNN } from '../../hosts/region/caller.ts';
import type { MachineMeters } from '../../monitoring/usage/sampler.ts';
import type { ApiParts } from './deps.ts';
import { lastDeployments } from './last-deployments.ts';
import { forwarded, visitors } from './requester.ts';
import { type KnowsTarget, serving } from './serve.ts';

const LAST_HOUR = { rangeMs: 3_600_000, stepMs: 120_000 };
/** A member that has died must not hold up the summaries of the others. */
const MEMBER_WITHIN_MS = 2_000;

/** Registers the routes that report the resource usage of services and machines. */
export function usageRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const serve = serving(server, parts);
  const lastDeploymentOf = lastDeployments(parts);

  async function summaryOf(target: string): Promise<ServiceSummary> {
    const { points } = await parts.usage.history(target, { ...LAST_HOUR, untilMs: parts.clock.wallMs() });
    return {
      target,
      requests: points.map(({ requests }) => requests),
      errors: points.map(({ errors }) => errors),
      memoryBytes: points.map(({ memoryBytes }) => memoryBytes),
      deployment: await lastDeploymentOf(target),
    };
  }

  /** Reads one target at a time, so that a deployment never waits behind many reads of the record store. */
  async function summariesHere(targets: readonly string[]): Promise<ServiceSummary[]> {
    const services: ServiceSummary[] = [];
    for (const target of targets) {
      try {
        if ((await knows(target)).ok) services.push(await summaryOf(target));
      } catch (err) {
        server.log.warn({ err, target }, 'the summary of a service could not be read');
      }
    }
    return services;
  }

  serve('getUsage', { knows }, async ({ params: { target }, query: { until, website, ...range } }) =>
    ok(await parts.usage.history(target, { ...range, untilMs: until ?? parts.clock.wallMs() }, website)),
  );
  serve('getSummaries', {}, async ({ query, request: { raw } }) => {
    const seen = [...new Set(query.targets.split(','))].filter((one) => visitors.get(raw)?.sees?.(one) ?? true);
    const forwarder = forwarded.has(raw) ? undefined : parts.region?.forwarder;
    const byHome = Map.groupBy(seen, (target) => forwarder?.homeOf(target)?.member);
    const answers = [...byHome].map(([member, targets]) =>
      member === undefined ? summariesHere(targets) : summariesAtHome(parts, targets),
    );
    const services = (await Promise.all(answers)).flat();
    return ok({ schema: 'idunn.summaries/v1', stepMs: LAST_HOUR.stepMs, services });
  });
  serve('getMachineUsage', {}, ({ params, query: { until, ...range } }) =>
    readMachine(parts, params.name, ({ load }, machine) =>
      load.history(machine, { ...range, untilMs: until ?? parts.clock.wallMs() }),
    ),
  );
  serve('getMachineDisks', {}, ({ params }) =>
    readMachine(parts, params.name, ({ disks }, machine) => disks.read(machine)),
  );
  serve('measureMachineDisks', {}, ({ params }) =>
    readMachine(parts, params.name, ({ disks }, machine) => {
      disks.forget(machine);
      return disks.read(machine);
    }),
  );
  serve('pruneMachine', {}, async ({ params }) => {
    const pruned = await readMachine(parts, params.name, ({ prune }, machine) => prune(machine));
    return pruned.ok ? pruned.value : pruned;
  });
}

/** Asks the member of the region that runs all of `targets`. */
async function summariesAtHome(parts: ApiParts, targets: readonly string[]): Promise<readonly ServiceSummary[]> {
  const home = parts.region?.forwarder?.homeOf(targets[0] ?? '');
  if (!home) return [];
  const over = new AbortController();
  const request = { by: IDUNN, query: { targets: targets.join() }, signal: over.signal };
  const answer = await within(parts.timers, MEMBER_WITHIN_MS, home.peers.call(home.member, 'getSummaries', request));
  if (answer === 'late') over.abort();
  return answer !== 'late' && answer.ok ? answer.value.services : [];
}

/** Reads the meters of the machine with this name. The daemon's own machine is also found by its name in a region. */
async function readMachine<T>(
  parts: ApiParts,
  name: string,
  read: (meters: MachineMeters, machine: string) => Promise<T>,
): Promise<Outcome<T>> {
  const { machines } = parts.usage;
  const machine = name === parts.region?.view()?.machine ? (await parts.version()).machine : name;
  if (machines?.load.has(machine)) return ok(await read(machines, machine));
  return refused(refusal('machine-name-unknown', `There is no machine ${name}.`));
}
