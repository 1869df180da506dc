import { canonicalJson, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { hasLeft } from '../../decisions/membership.ts';
import { writeClaim } from '../../decisions/service/action.ts';
import { known, peerOf } from '../../decisions/service/evidence.ts';
import { standingOf } from '../../decisions/service/may-run.ts';
import { whyApart } from '../../decisions/service/together.ts';
import { type Claim, isRemoved, needsAt, tightenedNeeds } from '../../model/claim.ts';
import { isSameRun, type Needs } from '../../model/field-schemas.ts';
import { FORMAT_4 } from '../../model/member.ts';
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
  beforeStages = false,
): Promise<Announced> {
  // The region corrects the mark and the needs during a rollout's stages, so it must see that they are over.
  state.localChanged();
  const restricted = await context.ports.whyNot('deploy', service);
  if (restricted !== null) return refused(restricted);
  const pinAllowed = migrates ? mayPin(context, service) : ok(null);
  if (!pinAllowed.ok) return pinAllowed;
  if (beforeStages && context.ports.roster.floor() < FORMAT_4) return refused(noRolloutsYet(service));

  const stored = await context.ports.packages.store(service, sealed);
  if (!stored.ok) return stored;
  const apart = whyApart(state.evidence(), service, stored.value.needs, migrates);
  if (apart !== null) return refused(apart);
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

  const tightened = await tightenNeeds(context, state, service, stored.value);
  if (!tightened.ok) return tightened;

  if (migrates) {
    // Leave the mark unchanged, because the data does not fit the new release yet. Flush now, so that fewer uploads
    // delay requests later.
    const held = await heldClaim(state, service);
    const flushed = held.ok && held.value.claim.pinned !== null ? await flush(state, held.value.claim) : held;
    return flushed.ok ? ok({ stamp }) : flushed;
  }
  // The next start tries the mark's release first, and would give a canary all traffic (I14).
  if (beforeStages) return ok({ stamp });
  const marked = await state.act(
    { kind: 'write-mark', mark: { stamp, marker: null, release: stored.value.release } },
    null,
  );
  return marked.ok ? ok({ stamp }) : marked;
}

/** An older member refuses to plan a service of a region under a policy with stages. */
export const noRolloutsYet = (service: string): Refusal =>
  refusal('versions-differ', `${service} cannot have a rollout or a split while its region allows an older Idunn.`, {
    remedy: 'Run idunn region upgrade, and repeat the command.',
  });

/**
 * Changes the claim's needs before the next release may write. The database alone does not fence a release that lacks
 * `failsOverOnSilence`, so no member may take it on silence (R2). Nor would a taker of a release without stores fence
 * the database of the next one. And a new server must not move away.
 */
async function tightenNeeds(
  { ports }: ClaimsContext,
  state: ServiceState,
  service: string,
  { needs: next }: StoredPackage,
): Promise<Outcome<unknown>> {
  const tightened = (needs: Needs): Needs => tightenedNeeds(needs, next);
  const { claim: claimEvidence, tenure } = state.evidence();
  const present = (known(claimEvidence) ?? tenure?.claim)?.needs;
  if (present === undefined || canonicalJson(tightened(present)) === canonicalJson(present)) return ok(null);
  const held = await heldClaim(state, service);
  if (!held.ok) return held;
  const { claim, version } = held.value;
  return state.act(
    writeClaim({ freshId: ports.ids.fresh('write') }, claim, { needs: tightened(claim.needs) }),
    version,
  );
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
      needs: needsAt(ports.roster.floor(), needs),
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
