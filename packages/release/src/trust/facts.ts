import type { Digest } from '@idunn/kernel';
import type { Publisher, TrustPolicy } from './schema.ts';

/** What trust reads of a policy. */
export interface NamedTrust {
  readonly name: string;
  readonly trust?: TrustPolicy | undefined;
}

/** A document that a registry keeps beside a package: the one layer of a manifest whose `subject` is the package. */
export interface PackageReferrer {
  readonly artifactType: string;
  readonly bytes: Uint8Array;
}

/** The documents of a package, each as the bytes that were pulled. Nothing in them is believed yet. */
export interface PackageEvidence {
  readonly digest: Digest;
  readonly manifest: Uint8Array;
  readonly statement: Uint8Array;
  readonly provenance: Uint8Array;
  /** The only tenant that the manifest says the package is for. */
  readonly tenant?: string | undefined;
  readonly referrers: readonly PackageReferrer[];
}

/** What the checks verified. A member is absent where the policy had no rule that verifies it. */
export interface TrustFacts {
  readonly publisher?: string;
  readonly builder?: string;
  readonly source?: string;
  readonly ref?: string;
  readonly sbom?: string;
}

export const publisherText = (who: Publisher): string =>
  'key' in who ? `key ${who.key}` : `${who.subject} of ${who.issuer}`;

/** As a policy file writes it. A JSON string is a TOML string too. */
export const tomlEntry = (entry: Readonly<Record<string, string>>): string =>
  `{ ${Object.entries(entry)
    .map(([key, value]) => `${key} = ${JSON.stringify(value)}`)
    .join(', ')} }`;

export const policyFile = ({ name }: NamedTrust): string => `policies/${name}.toml`;
