import type { TrustPolicy } from '@idunn/config';
import { decodeJson, type Outcome, ok, readPlainFile, refusal, refused } from '@idunn/kernel';
import { PathTrust } from '@idunn/kernel/ownership';
import { ATTESTATION_TYPE, type Attestation, openKeyed } from './attestation.ts';
import type { PackageEvidence } from './facts.ts';

/** Both spellings of the media type have this prefix: `….bundle.v0.3+json` and `….bundle+json;version=0.2`. */
const BUNDLE_TYPE = 'application/vnd.dev.sigstore.bundle';
const ROOT_LIMIT_BYTES = 2 ** 20;

export interface Signatures {
  readonly verified: readonly Attestation[];
  /**
   * The reason why each ignored signature does not count. Anyone who may push can add a signature, so a bad one never
   * causes a refusal.
   */
  readonly ignored: readonly string[];
}

/** Verifies every signature among the referrers. An unusable trusted root is refused as `trusted-root-unreadable`. */
export async function verifySignatures(trust: TrustPolicy, held: PackageEvidence): Promise<Outcome<Signatures>> {
  const keyless = trust.trusted_root === undefined ? ok(null) : await openerOf(trust.trusted_root);
  if (!keyless.ok) return keyless;
  const opened = held.referrers.flatMap(({ artifactType, bytes }) => {
    if (artifactType === ATTESTATION_TYPE) return [openKeyed(bytes, held.digest)];
    if (!artifactType.startsWith(BUNDLE_TYPE)) return [];
    return [keyless.value?.(bytes, held) ?? 'it is a Sigstore bundle, and the policy has no trusted_root'];
  });
  return ok({
    verified: opened.filter((one) => typeof one !== 'string'),
    ignored: opened.filter((one) => typeof one === 'string'),
  });
}

async function openerOf(file: string) {
  const unreadable = (because: string): Outcome<never> =>
    refused(refusal('trusted-root-unreadable', `The trusted root ${file} cannot be used: ${because}.`));
  const untrusted = await new PathTrust().check(file);
  if (untrusted !== null) return unreadable(`${untrusted.because}; ${untrusted.mend}`);
  const { bundleOpener } = await import('./keyless.ts');
  try {
    const bytes = await readPlainFile(file, { limitBytes: ROOT_LIMIT_BYTES, followLink: true });
    if (bytes === null) return unreadable('it is not there');
    const json = decodeJson(bytes);
    return 'fault' in json ? unreadable(`it is no JSON in line ${json.fault.line}`) : ok(bundleOpener(json.value));
  } catch (error) {
    return unreadable((error as Error).message);
  }
}
