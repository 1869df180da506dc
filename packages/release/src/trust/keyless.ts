import type { Attestation } from './attestation.ts';
import type { PackageEvidence } from './facts.ts';

export function bundleOpener(_root: unknown): (bytes: Uint8Array, about: PackageEvidence) => Attestation | string {
  throw new Error('this version verifies no Sigstore bundles');
}
