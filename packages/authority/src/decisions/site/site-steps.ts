import { type AnyPlan, isStaticPlan, type SealedRelease, type StaticPlan } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import type { Planned } from '@idunn/release';
import type { SiteDirectory } from '../../records/site.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { EffectAnswer, EffectOf } from '../steps/effects.ts';
import type { DeployEvidence } from '../steps/evidence.ts';

export function sitePlan(e: DeployEvidence, digest: Digest): StaticPlan {
  const plan = e.site?.plans[digest];
  if (plan === undefined) throw new Error(`the static plan ${digest} was not loaded`);
  return plan;
}

/** The plan that was just compiled, if it is that of a static release. */
export function plannedSite(answers: Readonly<Record<string, EffectAnswer>>): Planned<StaticPlan> | null {
  const outcome = answers['plan']?.outcome;
  if (outcome?.ok !== true) return null;
  const { plan, ...planned } = outcome.value as Planned<AnyPlan>;
  return isStaticPlan(plan) ? { ...planned, plan } : null;
}

/** The directory that the link was seen to name; `null` in every other case. */
export function linked({ site }: DeployEvidence): string | null {
  return site?.link.kind === 'seen' && site.link.value.kind === 'release' ? site.link.value.id : null;
}

export const siteOf = (
  directory: string,
  { plan, release, build, revision }: Pick<SealedRelease, 'plan' | 'release' | 'build' | 'revision'>,
): SiteDirectory => ({ directory, plan, release, build, revision });

export const checkOf = ({ clock }: TransactionRecord, site: SiteDirectory): EffectOf<'check-site'> => ({
  kind: 'check-site',
  site: siteOf(site.directory, site),
  round: clock.pausedMs,
});

export const CHECK = 'the check of the release directory and the site file';
