import {
  type AnyPlan,
  type Binding,
  faultsRefusal,
  type HostFacts,
  hostQuestions,
  imagesMarkOfLaunch,
  isFromGit,
  PUSHED_ORIGIN,
  pinnedRef,
  unservedWebsiteWarnings,
  withCurrentCounts,
  withCurrentDomains,
  withCurrentNetworks,
  withdrawnGrants,
} from '@idunn/config';
import { type Outcome, type Refusal, refusal, refused } from '@idunn/kernel';
import { hasOnlyAdditions, hasSharedDamage, type Planned, type PlanOrder } from '../ports/release-port.ts';
import type { SourceRequest } from '../ports/source-port.ts';
import { sourceRequest } from '../source/selection.ts';
import { changedInterpreter } from './interpreters.ts';
import { accepted, placeOfBinding } from './place.ts';
import type { ReleaseServicePorts } from './ports.ts';
import { withRetainedTools } from './tools.ts';

/** Checks that a retained release can run again with the current binding, and returns the plan for that. */
export async function checkRetained(
  ports: ReleaseServicePorts,
  { plan, release }: NonNullable<PlanOrder['retained']>,
  signal: AbortSignal,
  resolve: (request: SourceRequest) => Promise<Outcome<unknown>>,
  { fleet = ports.fleet(), ...listener }: Pick<PlanOrder, 'fleet' | 'progress' | 'onInstall'> = {},
): Promise<Outcome<Planned<AnyPlan>>> {
  const { target, source } = plan;
  const bound = fleet.bindings.get(target);
  if (bound === undefined) {
    const isOwn = ports.installed?.some(({ binding }) => binding.binding.target === target) === true;
    if (!isOwn) return refused(refusal('target-unknown', `The fleet ${fleet.id} has no valid binding for ${target}.`));
    const remedy = 'Install the version of Idunn that you want, and restart the daemon.';
    return refused(refusal('grant-withdrawn', `${target} is a part of Idunn itself.`, { remedy }));
  }
  const rebuild = await howToRebuild(ports, plan);
  const place = placeOfBinding(ports, fleet, bound);
  if (!place.ok) return place;
  const installed = await place.value.installed(release);
  // This check changes nothing. The rollback itself moves added files aside.
  if (!installed.ok && !hasOnlyAdditions(installed.refusal)) {
    const helps = installed.refusal.code === 'release-missing' || hasSharedDamage(installed.refusal);
    return helps ? refused({ ...installed.refusal, remedy: `Build its commit again: ${rebuild}` }) : installed;
  }
  const provided = await withRetainedTools(place.value, plan, bound, signal, listener);
  if (!provided.ok) return provided;
  const host = await place.value.host.look(hostQuestions(place.value.fleet, provided.value));
  if (host.ungranted !== undefined) return refused(host.ungranted);
  const resealing = (why: Refusal): Outcome<never> => refused({ ...why, remedy: `Seal its commit again: ${rebuild}` });
  // No edit of the binding can restore a signer, so this is reported first.
  const rotated = plan.launch === undefined ? null : otherSigner(plan, host);
  if (rotated !== null) return resealing(rotated);
  const routed = withCurrentDomains(plan, release, bound, (await ports.served(target))?.plan);
  const current = withCurrentCounts(withCurrentNetworks(routed, release, bound.binding), release, bound.binding);
  const faults = withdrawnGrants(current, fleet, provided.value, host);
  if (faults.length > 0) {
    const remedy = `Grant it again in the binding, or build the commit under today’s binding: ${rebuild}`;
    return refused({ ...faultsRefusal(faults), remedy });
  }
  const changed = otherInterpreter(plan, host);
  if (changed !== null) return resealing(changed);
  if (isFromGit(bound.binding.source) && !isProven(source, bound.binding.source)) {
    const contained = await resolve(sourceRequest(bound.binding, 'pinned-object', source.commit));
    if (!contained.ok) return contained;
  }
  const warnings = unservedWebsiteWarnings(current, bound.binding);
  return accepted(place.value.other, { plan: current, fetchMs: 0, ...(warnings.length > 0 && { warnings }) });
}

/**
 * Returns the command that rebuilds a plan's commit. A rebuilt Compose project gets today's images, and only a backup
 * names the earlier images. So if the images have changed, the text also suggests a restore.
 */
async function howToRebuild(ports: ReleaseServicePorts, plan: AnyPlan): Promise<string> {
  const { target, launch } = plan;
  const command = `idunn up ${target} --ref ${pinnedRef(plan)}`;
  const mark = imagesMarkOfLaunch(launch);
  if (mark === undefined || mark === imagesMarkOfLaunch((await ports.served(target))?.plan.launch)) return command;
  const withData = `For the earlier images with their data, run: idunn restore ${target} --with-code`;
  return `${command} ; that takes today’s image of each tag. ${withData}`;
}

/**
 * Whether the plan's facts still prove that the binding admits the commit. If the binding's origin, ref or minimum
 * revision has changed since the plan, the caller must ask the origin again.
 */
function isProven(
  facts: AnyPlan['source'],
  { origin, ref, push, minimum_revision: minimum }: Binding['source'],
): boolean {
  const isAdmitted = facts.origin === PUSHED_ORIGIN ? push === true : facts.origin === origin && facts.ref === ref;
  return isAdmitted && [facts.minimumRevision, facts.commit].includes(minimum);
}

function otherInterpreter({ launch }: AnyPlan, host: HostFacts): Refusal | null {
  const path = launch === undefined ? undefined : changedInterpreter(launch, host.interpreters);
  if (path === undefined) return null;
  return refusal('interpreter-changed', `${path} is not the interpreter that the release was built with.`);
}

function otherSigner({ target, signer }: AnyPlan, host: HostFacts): Refusal | null {
  if (host.signer.kind === 'seen' && host.signer.value.keyId === signer.keyId) return null;
  const why =
    host.signer.kind === 'unknown' ? `cannot be read: ${host.signer.because}` : 'was replaced since the build';
  return refusal('grant-withdrawn', `The signer of ${target} ${why}.`);
}
