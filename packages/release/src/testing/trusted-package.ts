import { type AnyPlan, parsePolicy } from '@idunn/config';
import { valueOf } from '@idunn/config/testing';
import { canonicalJson, digestBytes, publicKeyOf, type SigningKey, signingKeyFromSeed } from '@idunn/kernel';
import { signBuildExport } from '../carry/statement.ts';
import { descriptorOf, LAYER_TYPES, packageManifest } from '../package/manifest.ts';
import { signedProvenance } from '../seal/provenance.ts';
import { buildContent } from '../seal/seal.ts';
import { makeReferrers } from '../trust/attestation.ts';
import type { PackageEvidence } from '../trust/facts.ts';

export const keyOf = (seed: number): SigningKey => signingKeyFromSeed(Buffer.alloc(32, seed).toString('base64'));
export const publicOf = (key: SigningKey): string => publicKeyOf(key.privateKey);

export const parseTrust = (...lines: readonly string[]) =>
  parsePolicy(['schema = "idunn.policy/v1"', '[trust]', ...lines].join('\n'), '/fleet/policies/web.toml');
export const trusting = (...lines: readonly string[]) => valueOf(parseTrust(...lines)).policy;

/** The package with more referrers by `key`. */
export function signedAlso(held: PackageEvidence, key: SigningKey, sbom?: unknown): PackageEvidence {
  const bytes = sbom === undefined ? undefined : Buffer.from(JSON.stringify(sbom));
  return { ...held, referrers: [...held.referrers, ...valueOf(makeReferrers(held.digest, key, bytes))] };
}

/** The documents of a package as `builder` pushes them. `more` replaces a part by what somebody else made. */
export function packageOf(
  plan: AnyPlan,
  builder: SigningKey,
  more: { readonly tenant?: string; readonly provenance?: Uint8Array; readonly statement?: Uint8Array } = {},
): PackageEvidence {
  const { tenant, provenance = Buffer.from(signedProvenance(plan, [], builder)) } = more;
  const words = { target: plan.target, content: buildContent(plan, []), provenance: digestBytes(provenance) };
  const { statement = Buffer.from(canonicalJson(signBuildExport(words, builder))) } = more;
  const layout = {
    statement: descriptorOf(LAYER_TYPES.statement, statement),
    files: descriptorOf(LAYER_TYPES.files, Buffer.from('[]')),
    provenance: descriptorOf(LAYER_TYPES.provenance, provenance),
    recipe: descriptorOf(LAYER_TYPES.recipe, Buffer.from('')),
    artifacts: [],
    tenant,
  };
  const manifest = packageManifest(layout, plan.source.commit);
  return signedAlso({ digest: digestBytes(manifest), manifest, statement, provenance, tenant, referrers: [] }, builder);
}
