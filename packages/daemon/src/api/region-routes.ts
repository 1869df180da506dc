import { type Outcome, type Refusal, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from './parts.ts';
import { serving } from './serve.ts';

export function regionRoutes(server: FastifyInstance, parts: ApiParts): void {
  const outside = refused(refusal('region-missing', 'This machine is in no region.'));
  const serve = serving(server, parts);
  serve('getRegion', {}, async () => (await parts.region?.look()) ?? outside);
  serve(
    'askRegion',
    {},
    async ({ body, by, signal }) => (await parts.region?.act(body, await by(), signal)) ?? outside,
  );
}

/** Refuses unless this machine is the service's home. Other machines have its binding, but not its data. */
export async function atHome(
  { engine }: Pick<ApiParts, 'engine'>,
  target: string,
  known: Outcome<'known'>,
): Promise<Outcome<'known'>> {
  const away = known.ok ? (await engine.target(target))?.away : undefined;
  return away?.code === 'service-elsewhere' ? refused(away) : known;
}

/** If an unknown target runs elsewhere in the region, returns a refusal that names its home. */
export function whereElse({ region }: ApiParts, target: string): Refusal | null {
  const home = region?.view()?.services.find(({ service }) => service === target)?.home;
  if (home === undefined) return null;
  return refusal('service-elsewhere', `${target} ${home === null ? 'is between two machines' : `runs on ${home}`}.`);
}
