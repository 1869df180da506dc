import type { AnyPlan } from '@idunn/config';
import { digestBytes, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { jsonOf, ociManifest, packageAltered } from '../package/manifest.ts';
import { builderIdOf } from '../seal/provenance.ts';
import { type NamedTrust, type PackageEvidence, policyFile, type TrustFacts } from './facts.ts';
import { checkOrigin, checkProvenance } from './provenance.ts';
import { checkPublisher } from './publisher.ts';
import { checkSbom } from './sbom.ts';
import { verifySignatures } from './signatures.ts';

/**
 * Runs the four checks of a package (publisher, provenance, SBOM, tenant) on its documents, under the current policy.
 * `policy` is `null` if the binding names none. `tenant` is the binding's. If the checks pass, the statement and every
 * digest in it are authentic.
 */
export async function judgePackage(
  policy: NamedTrust | null,
  held: PackageEvidence,
  tenant?: string,
): Promise<Outcome<TrustFacts>> {
  // The digest covers the manifest, the manifest covers the statement, and the statement covers the provenance.
  const statementDigest = ociManifest.safeParse(jsonOf(held.manifest)).data?.config.digest;
  if (digestBytes(held.manifest) !== held.digest || digestBytes(held.statement) !== statementDigest) {
    return packageAltered(`The documents that are kept of ${held.digest} are not that package's.`);
  }
  const trust = policy?.trust ?? { lapsed: 'keep' };
  const file = policy === null ? 'the binding, which names no policy,' : policyFile(policy);
  const signatures = await verifySignatures(trust, held);
  if (!signatures.ok) return signatures;
  const { publishers, builders, sources, refs, sbom } = trust;

  // Every package needs a trusted signer. Without publishers, the builder is checked even if no rule names one.
  const needsBuilder = publishers === undefined || (builders ?? sources ?? refs) !== undefined;
  const built = needsBuilder ? checkProvenance(trust, held, signatures.value, file) : ok(null);
  if (!built.ok && (publishers ?? builders) === undefined) {
    const remedy = `Name a policy with [trust] in the binding (policy = "NAME"). ${built.refusal.remedy}`;
    return refused(refusal('trust-missing', 'No policy of the binding names a publisher or a builder.', { remedy }));
  }
  if (!built.ok) return built;
  const builder = built.value === null ? [] : [{ key: built.value.key }];

  // The statement does not cover the manifest and its tenant, so without publishers the builder must have signed the
  // manifest.
  const published = checkPublisher(publishers ?? builder, signatures.value, file);
  if (!published.ok) return published;

  const sbomFacts = sbom ? checkSbom(sbom, [...(publishers ?? []), ...builder], signatures.value, file) : ok({});
  if (!sbomFacts.ok) return sbomFacts;

  if (held.tenant !== undefined && held.tenant !== tenant) {
    const ours = tenant === undefined ? 'the binding names none' : `the binding belongs to ${tenant}`;
    const remedy = 'Deploy it by a binding of that tenant, or push a package for this one.';
    return refused(refusal('tenant-differs', `The package is for tenant ${held.tenant}, and ${ours}.`, { remedy }));
  }
  return ok({ ...published.value, ...built.value?.facts, ...sbomFacts.value });
}

/**
 * Checks a build from the binding's own source. The binding controls who may select and build it, so `publishers` and
 * `builders` do not apply. Such a build has no SBOM, so an SBOM rule refuses it.
 */
export function judgeOwnBuild(policy: NamedTrust, plan: AnyPlan): Outcome<TrustFacts> {
  const { trust } = policy;
  if (trust === undefined) return ok({});
  const file = policyFile(policy);
  if (trust.sbom !== undefined && (trust.sbom.required || trust.sbom.forbidden.length > 0)) {
    const remedy = 'Give this binding a policy without trust.sbom, or deploy a package that was pushed with --sbom.';
    return refused(
      refusal('sbom-missing', `${file} has rules for an SBOM, and a build made here has none.`, { remedy }),
    );
  }
  const { origin: source, ref } = plan.source;
  const origin = checkOrigin(trust, { source, ref, prebuilt: plan.prebuilt !== undefined }, file);
  return origin.ok ? ok({ builder: builderIdOf(plan), ...origin.value }) : origin;
}
