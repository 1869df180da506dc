import { entries, systemFinal, userFinal } from './entry.ts';

export const trustErrors = entries({
  'trust-missing': userFinal({
    reason: 'A package is deployed only under a policy that names its publisher or its builder.',
    remedy: 'Name a policy in the binding, and give its [trust] publishers or builders.',
  }),
  'publisher-untrusted': userFinal({
    reason: 'No publisher that the policy trusts signed the package.',
    remedy: 'Sign the package with a trusted key, or add its signer to trust.publishers.',
  }),
  'builder-untrusted': userFinal({
    reason: 'The builder that the provenance names is not trusted, or its key did not sign it.',
    remedy: 'Add the entry that idunn key show authority prints on that machine to trust.builders.',
  }),
  'provenance-invalid': userFinal({
    reason: 'The provenance cannot be read, or does not belong to the package.',
    remedy: 'Push the package again from the fleet that built it.',
  }),
  'source-untrusted': userFinal({
    reason: 'The build does not come from a source and a ref that the policy lists.',
    remedy: 'Deploy another build, or add the entry to trust.sources or trust.refs.',
  }),
  'sbom-missing': userFinal({
    reason: 'The policy asks for an SBOM, and no trusted signer gave one.',
    remedy: 'Push the package with --sbom FILE, or attach one with cosign attest --type cyclonedx.',
  }),
  'sbom-unreadable': userFinal({
    reason: 'The SBOM is no CycloneDX document in JSON, or is over a limit.',
    remedy: 'Write it as CycloneDX JSON, for example with npm sbom --sbom-format cyclonedx.',
  }),
  'sbom-forbidden': userFinal({
    reason: 'The SBOM lists a component that the policy forbids.',
    remedy: 'Build without that component, or take it out of trust.sbom.forbidden.',
  }),
  'trusted-root-unreadable': userFinal({
    reason: 'The trusted root that the policy names cannot be used.',
    remedy: 'Put Sigstore’s trusted_root.json at the path in trust.trusted_root.',
  }),
  'policy-unreadable': userFinal({
    reason: 'The service’s policy cannot be read, or has a fault. Idunn deploys nothing under it, and stops nothing.',
    remedy: 'Fix the file; idunn plan SERVICE shows its faults.',
  }),
  'trust-lapsed': userFinal({
    reason: 'The build that a service serves no longer passes its policy.',
    remedy: 'Deploy a build that passes, or fix the policy.',
  }),
  'trust-unjudged': systemFinal({
    reason: 'The trusted root or the documents of a package cannot be read, so Idunn cannot judge the build.',
    remedy: 'Put back what the message names.',
  }),
});
