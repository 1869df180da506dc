import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { hasLeft } from '../../decisions/membership.ts';
import { writeClaim } from '../../decisions/service/action.ts';
import { known, peerOf } from '../../decisions/service/evidence.ts';
import { standingOf } from '../../decisions/service/may-run.ts';
import { type Claim, isRemoved } from '../../model/claim.ts';
import { isSameRun } from '../../model/field-schemas.ts';
import type { SealedRef, StoredPackage } from '../../ports/services.ts';
import type { ClaimsContext } from './context.ts';
import { flush, heldClaim, mayPin } from './pin.ts';
import type { ServiceState } from './service-state.ts';

type Announced = Outcome<{ readonly stamp: number }>;

/**
 * Implements `HomePort.announce`, inside the service's actor. The package reaches the bucket before its program can
 * write.
 */
export async function announce(
  context: ClaimsContext,
  state: ServiceState,
  service: string,
  sealed: SealedRef,
  migrates = false,
  leastStamp = 1,
): Promise<Announced> {
  const restricted = await context.ports.whyNot('deploy', service);
  if (restricted !== null) return refused(restricted);
  const pinAllowed = migrates ? mayPin(context, service) : ok(null);
  if (!pinAllowed.ok) return pinAllowed;

  const stored = await context.ports.packages.store(service, sealed);
  if (!stored.ok) return stored;
  if (standingOf(state.evidence()).kind !== 'here') {
    const claimed = await claimFirst(context, state, service, stored.value, migrates, leastStamp);
    if (!claimed.ok) return claimed;
  }
  const standing = standingOf(state.evidence());
  if (standing.kind !== 'here') {
    const where = standing.kind === 'elsewhere' && standing.machine !== null ? `on ${standing.machine}` : 'moving';
    return refused(refusal('claim-not-held', `${service} is ${where}.`));
  }
  const { stamp } = standing;

  const withdrawn = await withdrawSilentFailover(context, state, service, stored.value);
  if (!withdrawn.ok) return withdrawn;

  if (migrates) {
    // Leave the mark unchanged, because the data does not fit the new release yet. Flush now, so that fewer uploads
    // delay requests later.
    const held = await heldClaim(state, service);
    const flushed = held.ok && held.value.claim.pinned !== null ? await flush(state, held.value.claim) : held;
    return flushed.ok ? ok({ stamp }) : flushed;
  }
  const marked = await state.act(
    { kind: 'write-mark', mark: { stamp, marker: null, release: stored.value.release } },
    null,
  );
  return marked.ok ? ok({ stamp }) : marked;
}

/**
 * Removes `failsOverOnSilence` from the claim if the next release lacks it. The database alone does not fence such a
 * release, so it may write only once no member can take the service on silence (R2).
 */
async function withdrawSilentFailover(
  { ports }: ClaimsContext,
  state: ServiceState,
  service: string,
  next: StoredPackage,
): Promise<Outcome<unknown>> {
  const { claim: claimEvidence, tenure } = state.evidence();
  const mayBeTaken = (known(claimEvidence) ?? tenure?.claim)?.needs.failsOverOnSilence === true;
  if (!mayBeTaken || next.needs.failsOverOnSilence === true) return ok(null);
  const held = await heldClaim(state, service);
  if (!held.ok) return held;
  const { claim, version } = held.value;
  const { failsOverOnSilence: _, ...needs } = claim.needs;
  return state.act(writeClaim({ freshId: ports.ids.fresh('write') }, claim, { needs }), version);
}

/** Makes the first claim if there is none, or if the service was removed. The caller checks who holds it. */
async function claimFirst(
  { ports, me }: ClaimsContext,
  state: ServiceState,
  service: string,
  { release, needs }: StoredPackage,
  migrates: boolean,
  leastStamp: number,
): Promise<Outcome<unknown>> {
  if (ports.roster.standing() !== 'present' || !(await state.view.read())) {
    return refused(refusal('bucket-unreachable', `The claim of ${service} cannot be read.`));
  }
  // A member that has left must not claim. Its name is free, and the next machine with that name would treat the claim
  // as its own from an earlier boot.
  if (peerOf(state.evidence(), me.member)?.member.wanted === 'left') return refused(hasLeft(me.member));

  const previousClaim = known(state.view.claim);
  const { version } = state.view;
  if (previousClaim === null || isRemoved(previousClaim)) {
    const stamp = Math.max((previousClaim?.stamp ?? 0) + 1, leastStamp);
    // Mark the data with the stamp first, so that it counts even if the machine dies right after the claim (R7).
    const marked = await state.act({ kind: 'write-mark', mark: { stamp, marker: null, release } }, null);
    if (!marked.ok) return marked;
    const fresh = { next: null, settled: false, source: null, avoid: [], attempts: 0, losses: [] };
    const write = ports.ids.fresh('write');
    const claim: Claim = {
      schema: 'idunn.claim/v1',
      write,
      service,
      stamp,
      home: me,
      release,
      needs,
      wanted: 'running',
      ...fresh,
      ...(migrates && { pinned: null }),
    };
    const written = await state.act({ kind: 'write-claim', claim }, version);
    if (!written.ok) return written;
  }
  const { claim: claimEvidence, tenure } = state.evidence();
  const claim = known(claimEvidence);
  // Record a tenure only for a first claim (it has no source) that names this boot and has no tenure yet.
  const needsFirstTenure = claim?.source === null && isSameRun(claim.home, me) && tenure?.claim.stamp !== claim.stamp;
  if (!needsFirstTenure) return ok(null);
  return state.act(
    { kind: 'record', tenure: { schema: 'idunn.tenure/v1', run: me.run, phase: 'serving', claim, ran: false } },
    null,
  );
}
