import type { Publisher, TrustPolicy } from '@idunn/config';
import type { Digest } from '@idunn/kernel';

/** The part of a policy that the trust checks read. */
export interface NamedTrust {
  readonly name: string;
  readonly trust?: TrustPolicy | undefined;
}

/**
 * A document that a registry stores next to a package: the single layer of a manifest whose `subject` is the package.
 */
export interface PackageReferrer {
  readonly artifactType: string;
  readonly bytes: Uint8Array;
}

/** The documents of a package, as the bytes that were pulled. Their content is not trusted yet. */
export interface PackageEvidence {
  readonly digest: Digest;
  readonly manifest: Uint8Array;
  readonly statement: Uint8Array;
  readonly provenance: Uint8Array;
  /** The only tenant that the package is for, according to its manifest. */
  readonly tenant?: string | undefined;
  readonly referrers: readonly PackageReferrer[];
}

/** What the checks verified. A field is omitted if the policy has no rule that verifies it. */
export interface TrustFacts {
  readonly publisher?: string;
  readonly builder?: string;
  readonly source?: string;
  readonly ref?: string;
  readonly sbom?: string;
}

export const publisherText = (who: Publisher): string =>
  'key' in who ? `key ${who.key}` : `${who.subject} of ${who.issuer}`;

/** Formats an entry as in a policy file. A JSON string is also a valid TOML string. */
export const tomlEntry = (entry: Readonly<Record<string, string>>): string =>
  `{ ${Object.entries(entry)
    .map(([key, value]) => `${key} = ${JSON.stringify(value)}`)
    .join(', ')} }`;

export const policyFile = ({ name }: NamedTrust): string => `policies/${name}.toml`;
