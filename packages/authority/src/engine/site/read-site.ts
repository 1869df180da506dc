import type { StaticPlan } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import { plannedSite } from '../../decisions/site/site-steps.ts';
import { type DeployEvidence, NOT_READ } from '../../decisions/steps/evidence.ts';
import { machineFor } from '../../ports/engine-ports.ts';
import { flipsOf, servedSite, type TargetRecord } from '../../records/target.ts';
import type { TransactionRun } from '../actor/transaction-run.ts';
import type { EngineCore } from '../core.ts';
import { staticPlan } from './perform-site.ts';

/** The plans, the link and the freeze for a decision about a static release; `null` for any other decision. */
export function readSite(
  core: EngineCore,
  { tx: { state }, effects }: TransactionRun,
  target: TargetRecord,
): Promise<Partial<Pick<DeployEvidence, 'site' | 'freeze'>>> | null {
  if (core.machines?.of(target.target)?.isResponsive === false) return null;
  if (state.phase === 'stopping' && servedSite(target) === null) {
    const routed = machineFor(core.ports, target.target).site?.isRouted(target.target);
    return (
      routed?.then((isRouted) => (isRouted ? { site: { plans: {}, link: NOT_READ, isUnrecorded: true } } : {})) ?? null
    );
  }

  const isOfSite = (plan: Digest): boolean =>
    state.phase === 'sealing' || (state.phase === 'planned' && core.library.isStatic(plan));
  const digest =
    state.phase === 'flipping' ? state.site.plan : 'plan' in state && isOfSite(state.plan) ? state.plan : null;
  const planned = state.phase === 'planned' ? plannedSite(effects.answers)?.plan : undefined;
  const retainedPlans =
    state.phase === 'planned' || state.phase === 'flipping' ? flipsOf(target).map(({ plan }) => plan) : [];
  const digests = digest === null ? retainedPlans : [digest, ...retainedPlans];
  if (planned === undefined && digests.length === 0) return null;
  return readLinkAndFreeze(core, digests, planned, state.phase === 'sealing');
}

async function readLinkAndFreeze(
  { ports, library }: EngineCore,
  digests: readonly Digest[],
  planned: StaticPlan | undefined,
  readsFreeze: boolean,
): Promise<Pick<DeployEvidence, 'site' | 'freeze'>> {
  const loaded = await Promise.all(digests.map(async (digest) => [digest, await staticPlan(library, digest)] as const));
  const plan = planned ?? loaded[0]?.[1];
  if (plan === undefined) throw new Error('a static release has no plan');
  const link = (await machineFor(ports, plan.target).site?.link(plan)) ?? { kind: 'absent' };
  // The freeze is read last, so that nothing is awaited between this reading and the decision (I8).
  const freeze = readsFreeze ? await ports.freeze.read(plan.target, plan.steward) : NOT_READ;
  return { site: { plans: Object.fromEntries(loaded), link }, freeze };
}
