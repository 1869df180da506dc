import { isStaticPlan, type StaticPlan } from '@idunn/config';
import { type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { EffectOf } from '../../decisions/steps/effects.ts';
import type { SiteEffectShapes } from '../../model/site-effects.ts';
import type { Performing } from '../effects/performing.ts';
import { Journal } from '../journal.ts';
import type { Library } from '../library.ts';

export async function staticPlan(library: Library, digest: Digest): Promise<StaticPlan> {
  const plan = await library.anyPlan(digest);
  if (plan === null || !isStaticPlan(plan)) throw new Error(`the static plan ${digest} is not recorded`);
  return plan;
}

type SiteEffect = { [K in keyof SiteEffectShapes]: EffectOf<K> }[keyof SiteEffectShapes];

export async function performSite(context: Performing, effect: SiteEffect): Promise<Outcome<unknown>> {
  const { machine, library, signal, target } = context;
  const port = machine.site;
  if (port === undefined) {
    return refused(refusal('site-unsupported', `The machine of ${target} has no driver for static releases.`));
  }
  if ('site' in effect) {
    const { directory: id, release, plan } = effect.site;
    const site = { id, release, plan: await staticPlan(library, plan) };
    if (effect.kind === 'flip-site') return port.flip(site);
    return effect.kind === 'install-site' ? port.install(site, signal) : port.check(site, signal);
  }
  if (effect.kind === 'withdraw-site')
    return port.withdraw(target, effect.plan && (await staticPlan(library, effect.plan)));
  const plan = await staticPlan(library, effect.plan);
  return effect.kind === 'serve-site' ? port.serve(plan) : port.prune(plan, effect.keep);
}

/** For a removal: deletes the directories of every recorded flip, even if the target has since become a service. */
export async function eraseSites({ ports, machine, library, target }: Performing): Promise<Outcome<'pruned'>> {
  // Nothing can be deleted on a machine that was removed from the fleet.
  if (machine.link?.standing().kind === 'removed') return ok('pruned');
  const flips = (await new Journal(ports.store).read('target', target))?.value.flips ?? [];
  const plans = await Promise.all(flips.map(({ plan }) => staticPlan(library, plan)));
  for (const plan of new Map(plans.map((one) => [one.site.releaseRoot, one])).values()) {
    const pruned = await machine.site?.prune(plan, []);
    if (pruned?.ok === false) return pruned;
  }
  return ok('pruned');
}
