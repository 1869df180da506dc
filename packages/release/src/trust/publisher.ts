import type { Publisher } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { SIGNATURE_PREDICATE } from './attestation.ts';
import { publisherText, type TrustFacts, tomlEntry } from './facts.ts';
import type { Signatures } from './signatures.ts';

const SHOWN_LIMIT = 3;

/** Names must match exactly: `…/release@refs/heads/main-2` is not `…/release@refs/heads/main`. */
export const isAmong = (trusted: readonly Publisher[], signer: Publisher): boolean =>
  trusted.some((publisher) =>
    'key' in publisher
      ? 'key' in signer && publisher.key === signer.key
      : 'issuer' in signer && publisher.issuer === signer.issuer && publisher.subject === signer.subject,
  );

/**
 * Checks that one of `trusted` signed the package. Another kind of attestation, such as a scan, does not count as a
 * signature.
 */
export function checkPublisher(
  trusted: readonly Publisher[],
  { verified, ignored }: Signatures,
  file: string,
): Outcome<TrustFacts> {
  const signers = verified
    .filter((attestation) => attestation.predicateType === SIGNATURE_PREDICATE)
    .map((attestation) => attestation.signer);
  const publisher = signers.find((signer) => isAmong(trusted, signer));
  if (publisher !== undefined) return ok({ publisher: publisherText(publisher) });
  const notes = [...new Set(ignored)].slice(0, SHOWN_LIMIT).map((why) => ` A signature does not count: ${why}.`);
  const reason = `No publisher that ${file} trusts signed the package.${notes.join('')}`;
  const lines = [...new Set(signers.map((signer) => tomlEntry(signer)))].slice(0, SHOWN_LIMIT);
  const sign = 'Sign it with idunn release push --sign-with KEY, or with cosign sign.';
  const add = `Or, if you trust one who did sign, add that entry to trust.publishers: ${lines.join(' or ')}`;
  return refused(refusal('publisher-untrusted', reason, { remedy: lines.length === 0 ? sign : `${sign} ${add}` }));
}
