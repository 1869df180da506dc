import { carrierFor } from '@idunn/drivers';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Plan } from '@idunn/release';
import type { Ground } from '../ground.ts';
import { admittedDossier } from '../verify/dossier.ts';
import { PROXIES } from './proxies.ts';

/** Refuses, before anything is built, a route that this machine could not carry as it is planned. */
export async function admitRoute(ground: Ground, { target, route }: Plan): Promise<Outcome<'admitted'>> {
  if (route === null) return ok('admitted');
  const carrier = carrierFor(route);
  const serving = (await admittedDossier(ground.store, target))?.plan.route ?? null;
  if (serving !== null && carrierFor(serving) !== carrier) {
    const reason = `${target} is served through ${carrierFor(serving)}, and ${carrier} cannot take over while it is.`;
    const remedy = `Put route.driver back. Or run idunn down ${target}, then idunn up ${target}.`;
    return refused(refusal('route-driver-changed', reason, { remedy }));
  }
  const trial = carrier === 'router' ? undefined : await PROXIES[carrier]?.trial(ground, route);
  if (trial === undefined || trial.kind === 'usable') return ok('admitted');
  const reason = `${target} needs ${carrier}. ${trial.because}`;
  return refused(refusal('driver-unavailable', reason, { remedy: trial.remedy }));
}
