import type { AnyPlan } from '@idunn/config';
import {
  type Digest,
  type Outcome,
  ok,
  openReleaseAuthorization,
  refusal,
  refused,
  verificationKey,
} from '@idunn/kernel';

/**
 * Reverifies the authorization that is frozen in a plan: the authorizer's signature, for this fleet and target, over
 * exactly the planned commit. Returns `not-asked` for a plan with another selection. Works as long as the plan is kept.
 */
export function verifyAuthorization({ fleet: planFleet, target, source }: AnyPlan): Outcome<'proven' | 'not-asked'> {
  const { authorization, commit } = source;
  if (authorization === null) return ok('not-asked');
  const { envelope, publicKey, digest, fleet = planFleet } = authorization;
  const opened = openReleaseAuthorization({ envelope, keys: [verificationKey(publicKey)], fleet, target });
  if (!opened.ok) return opened;
  if (opened.value.digest === digest && opened.value.payload.commit === commit) return ok('proven');
  const reason = `The authorization ${digest} is of ${opened.value.payload.commit}, the plan of ${commit}.`;
  return refused(refusal('ref-not-admitted', reason));
}

/** Checks that a build is the one that the plan's promotion or authorization names, if it names one. */
export function checkAuthorizedBuild(
  { target, source, prebuilt, promoted }: AnyPlan,
  build: Digest,
): Outcome<'admitted'> {
  const { authorization, commit } = source;
  if (promoted !== undefined && promoted.build !== build) {
    const reason = `${target} has another recipe or other inputs than ${promoted.from}, so it cannot take that build.`;
    const remedy = `Give both bindings the same [source], or build it anew: idunn up ${target} --ref ${commit}`;
    return refused(refusal('authorization-build-mismatch', reason, { remedy }));
  }

  const authorizedBuild = authorization?.build ?? null;
  // Nothing ties prebuilt bytes to a commit, so an authorization for the commit alone would admit any bytes.
  if (authorization !== null && authorizedBuild === null && prebuilt !== undefined) {
    const reason = `${target} was authorized by its commit alone, and what was brought comes to the build ${build}.`;
    const remedy = `Have it authorized with --commit ${commit} --build ${build}, then deploy again.`;
    return refused(refusal('authorization-build-mismatch', reason, { remedy }));
  }
  if (authorizedBuild === null || authorizedBuild === build) return ok('admitted');
  const reason = `${target} was authorized as the build ${authorizedBuild}, and came to ${build}.`;
  return refused(refusal('authorization-build-mismatch', reason));
}
