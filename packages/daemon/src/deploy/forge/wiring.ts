import type { EngineApi, EngineEvent } from '@idunn/authority';
import type { DoctorCheck } from '@idunn/client';
import { ok } from '@idunn/kernel';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { atHome } from '../../access/api/region-routes.ts';
import { serving } from '../../access/api/serve.ts';
import { NO_KEY } from '../../access/page/people-routes.ts';
import type { DaemonContext } from '../../core/context.ts';
import type { TriedCommits } from '../tried-commits.ts';
import type { Forge } from './forge.ts';
import type { Statuses } from './statuses.ts';
import type { Webhooks } from './webhooks.ts';

export interface DaemonForge extends Forge {
  hear(event: EngineEvent): void;
  receive(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply>;
  routes(server: FastifyInstance, parts: ApiParts, origin: () => Promise<string | null>): void;
  doctor(): Promise<DoctorCheck[]>;
  stop(): void;
}

/** Loads the webhooks for the first delivery, and the statuses for the first service that has a token. */
export function wireForge(context: DaemonContext, engine: EngineApi, tried: TriedCommits): DaemonForge {
  const { fleet, log } = context;
  const stopped = new AbortController();
  const listeners: ((service: string) => void)[] = [];
  const hint = (service: string): void => listeners.forEach((listener) => listener(service));
  const onFault = (err: unknown): void => log.warn({ part: 'forge', err }, 'a commit status was not set');
  const loaded: { webhooks?: Promise<Webhooks>; statuses?: Promise<Statuses> } = {};
  const webhooks = (): Promise<Webhooks> =>
    (loaded.webhooks ??= import('./webhooks.ts').then((one) => new one.Webhooks(context, hint, stopped.signal)));
  const statuses = (): Promise<Statuses> =>
    (loaded.statuses ??= import('./statuses.ts').then(
      (one) => new one.Statuses(context, engine, tried, stopped.signal),
    ));

  function hasToken(service: string): boolean {
    const binding = fleet.last.fleet.bindings.get(service)?.binding;
    return binding?.forge?.token !== undefined && binding.preview_of === undefined;
  }
  function inBackground(service: string, work: (statuses: Statuses) => unknown): void {
    if (hasToken(service)) statuses().then(work).catch(onFault);
  }

  return {
    onHint: (listener) => void listeners.push(listener),
    report: (report) => inBackground(report.service, (one) => one.report(report, 'preview')),
    hear(event) {
      if (event.event === 'phase' || event.event === 'outcome') inBackground(event.target, (one) => one.hear(event));
    },
    hearDiscard: (service) => inBackground(service, (one) => one.hearDiscard(service)),
    receive: async (request, reply) => (await webhooks()).receive(request, reply),
    routes: (server, parts, origin) =>
      serving(server, parts)('makeWebhook', NO_KEY, async ({ params: { target }, body, by }) => {
        await fleet.read(target);
        const here = await atHome(parts, target, ok('known'));
        return here.ok ? (await webhooks()).make(target, body.rotate === true, await origin(), await by()) : here;
      }),
    doctor: () => Promise.all(fleet.last.targets.filter(hasToken).map(async (one) => (await statuses()).check(one))),
    stop: () => stopped.abort(),
  };
}
