import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { writeClaim } from '../../decisions/service/action.ts';
import { sendIfNeeded, withRelease } from '../../decisions/service/arriving.ts';
import { known } from '../../decisions/service/evidence.ts';
import { standingOf } from '../../decisions/service/may-run.ts';
import { mayUnpin, withSchemas } from '../../decisions/service/pinned.ts';
import { serverToFlush } from '../../decisions/service/together.ts';
import { type Claim, unpinned } from '../../model/claim.ts';
import type { Copy } from '../../model/field-schemas.ts';
import { FORMAT_2 } from '../../model/member.ts';
import type { SealedRef, StoredPackage } from '../../ports/services.ts';
import type { ClaimsContext } from './context.ts';
import type { ServiceState } from './service-state.ts';

// Pins and unpins a claim's copy around a migration. Each of the two runs in one turn of the service's actor, so no
// migration can begin between its flush and its write of the claim.

/** Implements `HomePort.pin`. It always writes the claim, so that an earlier write that is still on its way fails. */
export async function pin(context: ClaimsContext, state: ServiceState, service: string): Promise<Outcome<unknown>> {
  const pinAllowed = mayPin(context, service);
  const held = pinAllowed.ok ? await heldClaim(state, service) : pinAllowed;
  if (!held.ok) return held;
  const { claim, version } = held.value;
  state.unpinning.reset();

  const local = known(state.evidence().local);
  const isEnteringRegion = claim.pinned === null || (claim.source === null && !claim.settled);
  // Take no new copy in the middle of a migration, or for a new service whose data no release has written. An existing
  // pin stays, and `null` pins the claim without a copy.
  if (local?.isMigrating === true || (isEnteringRegion && local?.writer === undefined)) {
    return saveClaim(context, state, { ...claim, pinned: claim.pinned ?? null }, version);
  }
  const matched = await uploadDataAndRelease(state, claim);
  return matched.ok
    ? saveClaim(context, state, { ...matched.value.claim, pinned: matched.value.copy }, version)
    : matched;
}

/** Waits until the bucket has the migration's result. One write then names the new release and removes the pin. */
export async function unpin(context: ClaimsContext, state: ServiceState, service: string): Promise<void> {
  const held = await heldClaim(state, service);
  if (!held.ok || !mayUnpin(state.evidence(), held.value.claim)) return;
  const matched = await uploadDataAndRelease(state, held.value.claim, 'after-migration');
  if (!matched.ok) return;
  // The bucket may still lack the version of the migrated data, and the home may die as soon as the pin is gone.
  await context.ports.packages.handOver?.(service);
  await saveClaim(context, state, unpinned(matched.value.claim), held.value.version);
}

/** Refuses unless the region has format 2 or later, because an older member could not read a pinned claim. */
export function mayPin({ ports: { roster } }: ClaimsContext, service: string): Outcome<unknown> {
  if (roster.floor() >= FORMAT_2) return ok(null);
  if (roster.standing() === 'unknown') return refused(refusal('bucket-unreachable', 'The region is not read yet.'));
  const reason = `${service} cannot run a migration or release command while its region allows an older Idunn.`;
  return refused(refusal('versions-differ', reason, { remedy: 'Run idunn region upgrade, and deploy again.' }));
}

/** Uploads all that is written so far. */
export async function flush(state: ServiceState, claim: Claim, when?: 'after-migration'): Promise<Outcome<Copy>> {
  const send = sendIfNeeded(state.evidence(), claim);
  const sent = send === null ? ok(null) : await state.act(send, null);
  const flushed = sent.ok ? await state.act({ kind: 'flush', ...(when && { after: claim.release }) }, null) : sent;
  return flushed.ok ? ok(flushed.value.copy as Copy) : flushed;
}

/**
 * Returns the claim if this machine holds it. It reads the local records again first, because the engine does not
 * report each step of a deployment.
 */
export async function heldClaim(
  state: ServiceState,
  service: string,
): Promise<Outcome<{ readonly claim: Claim; readonly version: string | null }>> {
  state.localChanged();
  await state.look();
  const evidence = state.evidence();
  if (standingOf(evidence).kind !== 'here')
    return refused(refusal('claim-not-held', `${service} is not on this machine.`));
  if (evidence.local.kind === 'unknown') return refused(refusal('store-fault', `${evidence.local.because}.`));
  if (evidence.claim.kind === 'seen') return ok({ claim: evidence.claim.value, version: state.view.version });
  return refused(refusal('bucket-unreachable', `The claim of ${service} cannot be read.`));
}

/** Puts the data and the release that wrote it into the bucket. Returns the copy, and a claim for that release. */
async function uploadDataAndRelease(
  state: ServiceState,
  claim: Claim,
  when?: 'after-migration',
): Promise<Outcome<{ claim: Claim; copy: Copy }>> {
  const evidence = state.evidence();
  const writer = known(evidence.local)?.writer;
  const stored: Outcome<StoredPackage> = writer === undefined ? ok(claim) : await ensurePackageStored(state, writer);
  if (!stored.ok) return stored;
  const { release, needs } = stored.value;
  if (writer !== undefined) {
    const marked = await state.act({ kind: 'write-mark', mark: { stamp: claim.stamp, marker: null, release } }, null);
    if (!marked.ok) return marked;
  }

  const server = when === undefined ? null : serverToFlush(evidence, needs);
  const flushed = server === null ? ok(null) : await state.act({ kind: 'flush-server', release, server }, null);
  if (!flushed.ok) return flushed;

  // Until the next release is admitted, the claim keeps the servers that `announce` has added for it.
  const isAhead = when === undefined || known(evidence.local)?.rollout !== undefined;
  const beside = isAhead && claim.needs.beside && { beside: claim.needs.beside };
  const matching = { ...withRelease(withSchemas(evidence, claim, release), release), needs: { ...needs, ...beside } };
  const copy = await flush(state, matching, when);
  return copy.ok ? ok({ claim: matching, copy: copy.value }) : copy;
}

async function ensurePackageStored(state: ServiceState, sealed: SealedRef): Promise<Outcome<StoredPackage>> {
  const { stored } = state.evidence().memory;
  if (stored?.sealed.release === sealed.release && stored.sealed.plan === sealed.plan) return ok(stored);
  const done = await state.act({ kind: 'store-package', sealed }, null);
  return done.ok ? ok(done.value.stored as StoredPackage) : done;
}

const saveClaim = ({ ports }: ClaimsContext, state: ServiceState, claim: Claim, over: string | null) =>
  state.act(writeClaim({ freshId: ports.ids.fresh('write') }, claim, {}), over);
