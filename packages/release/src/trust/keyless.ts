import type { Digest } from '@idunn/kernel';
import { bundleFromJSON } from '@sigstore/bundle';
import { TrustedRoot } from '@sigstore/protobuf-specs';
import { toSignedEntity, toTrustMaterial, Verifier } from '@sigstore/verify';
import { jsonOf } from '../package/manifest.ts';
import { IN_TOTO_PAYLOAD_TYPE } from '../seal/provenance.ts';
import { type Attestation, attestationOf, SIGNATURE_PREDICATE } from './attestation.ts';

type Package = { readonly digest: Digest; readonly manifest: Uint8Array };

/**
 * Returns a function that verifies Sigstore bundles against a trusted root, offline. Throws if the root is invalid. No
 * identity is passed to the library, because it would treat one as an unanchored pattern.
 */
export function bundleOpener(root: unknown): (bytes: Uint8Array, about: Package) => Attestation | string {
  const material = toTrustMaterial(TrustedRoot.fromJSON(root));
  if (material.certificateAuthorities.length === 0) throw new Error('it names no certificate authority');
  // A private Sigstore may run without logs. A signed timestamp is always required, because the certificate is valid
  // only for minutes.
  const verifier = new Verifier(material, {
    tlogThreshold: Math.min(1, material.tlogs.length),
    ctlogThreshold: Math.min(1, material.ctlogs.length),
    timestampThreshold: 1,
  });
  return (bytes, { digest, manifest }) => {
    try {
      const bundle = bundleFromJSON(jsonOf(bytes));
      const { identity } = verifier.verify(toSignedEntity(bundle, Buffer.from(manifest)));
      const [issuer, subject] = [identity?.extensions?.issuer, identity?.subjectAlternativeName];
      if (issuer === undefined || subject === undefined) return 'its certificate names no issuer and subject';
      const signer = { issuer, subject };
      const { content } = bundle;
      // Such a signature was verified over the manifest's own bytes.
      if (content.$case === 'messageSignature') return { signer, predicateType: SIGNATURE_PREDICATE, predicate: {} };
      const { payloadType, payload } = content.dsseEnvelope;
      return attestationOf(signer, payloadType === IN_TOTO_PAYLOAD_TYPE ? jsonOf(payload) : null, digest);
    } catch (error) {
      return `the bundle does not verify (${(error as Error).message})`;
    }
  };
}
