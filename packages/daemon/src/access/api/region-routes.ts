import { MEMBER_HEADER, THIS_MEMBER } from '@idunn/client';
import { type Outcome, type Refusal, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import { send } from './answer.ts';
import type { ApiParts } from './deps.ts';
import { serving } from './serve.ts';

const notInRegion = refused(refusal('region-missing', 'This machine is in no region.'));

export function regionRoutes(server: FastifyInstance, parts: ApiParts): void {
  const serve = serving(server, parts);
  serve('getRegion', {}, async () => (await parts.region?.look()) ?? notInRegion);
  serve('askRegion', {}, async ({ body, by, signal }) => {
    if (body.action !== 'add-service') return (await parts.region?.act(body, await by(), signal)) ?? notInRegion;
    if (!parts.region?.view()) return notInRegion;
    const { addToRegion } = await import('../../hosts/region/add-service.ts');
    return addToRegion({ ...parts.domains, parts, signal }, body.service, await by());
  });
}

/**
 * Forwards each request about a service to the member that runs it. That member checks the caller's rights against its
 * own binding.
 */
export function forwardRequests(server: FastifyInstance, { region }: ApiParts): void {
  server.addHook('preValidation', async (request, reply) => {
    const forwarder = region?.forwarder;
    if (forwarder !== undefined) return (await forwarder.answer(request, reply)) ? reply : undefined;
    return (request.headers[MEMBER_HEADER] ?? THIS_MEMBER) === THIS_MEMBER ? undefined : send(reply, notInRegion);
  });
  server.addHook('preClose', async () => region?.forwarder?.cut());
}

/** Refuses unless this machine is the service's home. Other machines have its binding, but not its data. */
export async function atHome(
  { engine, offsite }: Pick<ApiParts, 'engine' | 'offsite'>,
  target: string,
  known: Outcome<'known'>,
): Promise<Outcome<'known'>> {
  // Do not refuse a service that was restored elsewhere, because its old data is still here.
  if (offsite?.isRestoredElsewhere(target)) return known;
  const away = known.ok ? (await engine.target(target))?.away : undefined;
  return away?.code === 'service-elsewhere' ? refused(away) : known;
}

/** Fetches the release that a rollback needs. A service that has arrived asleep has no releases here until it wakes. */
export async function fetchPrevious(
  { region, engine, sleep }: Pick<ApiParts, 'region' | 'engine' | 'sleep'>,
  { target, to }: { readonly target: string; readonly to: string | null },
): Promise<Outcome<unknown> | undefined> {
  if (sleep.isAsleep(target) && (await engine.target(target))?.down?.asleep) {
    const woken = await sleep.keepAwake(target);
    if (!woken.ok) return woken;
    woken.value[Symbol.dispose]();
  }
  return region?.fetchPrevious(target, to);
}

/** If an unknown target runs elsewhere in the region, returns a refusal that names its home. */
export function whereElse({ region }: ApiParts, target: string): Refusal | null {
  const home = region?.view()?.services.find(({ service }) => service === target)?.home;
  if (home === undefined) return null;
  return refusal('service-elsewhere', `${target} ${home === null ? 'is between two machines' : `runs on ${home}`}.`);
}
