import type { AnyPlan } from '@idunn/config';
import { carrierFor } from '@idunn/drivers';
import type { Host } from '@idunn/host';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { DaemonContext } from '../core/context.ts';
import { admittedDossier } from '../deploy/verify/dossier.ts';
import { type DriverUse, usesOf } from './trials.ts';

/** Refuses, before anything is built, a plan whose drivers its machine lacks. */
export async function admitDrivers(
  context: DaemonContext,
  host: Host,
  plan: AnyPlan,
  builds: boolean,
): Promise<Outcome<'admitted'>> {
  const { target, route } = plan;
  const serving = (await admittedDossier(context.store, target))?.plan;
  if (route !== null && serving?.route && carrierFor(serving.route) !== carrierFor(route)) {
    const reason = `${target} is served through ${carrierFor(serving.route)}; its binding names ${carrierFor(route)}.`;
    const remedy = `Put route.driver back. Or run idunn down ${target}, then idunn up ${target}.`;
    return refused(refusal('route-driver-changed', reason, { remedy }));
  }
  const uses = (forPlan: AnyPlan, runners: AnyPlan['runners']): readonly DriverUse[] =>
    usesOf(host, forPlan.launch?.manager?.driver, forPlan.route, runners);
  // A driver that already serves the target exists on this machine, so skip its trial. If it is unreachable, the
  // deployment waits.
  const inUse = new Set(serving?.machine !== plan.machine ? [] : uses(serving, {}).map(({ driver }) => driver));
  if (inUse.has('container')) inUse.add('container runner');
  for (const { driver, trial } of uses(plan, builds ? plan.runners : {})) {
    const tried = inUse.has(driver) ? undefined : await trial();
    if (tried === undefined || tried.kind === 'usable') continue;
    const reason = `${target} needs the driver ${driver}: ${tried.because}`;
    return refused(refusal('driver-unavailable', reason, { remedy: tried.remedy }));
  }
  return ok('admitted');
}
