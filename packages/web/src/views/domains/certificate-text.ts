import type { CertificateAnswer } from '@idunn/client';

/** How often the tab polls, because no event reports a DNS record or a certificate. */
export const AGAIN_MS = { changing: 1_000, settled: 30_000 };

export function certificateText(certificate: CertificateAnswer | null): string {
  if (certificate === null) return 'None from Idunn';
  const { valid, issued, ordering, wildcard } = certificate;
  if (!valid) return ordering ? 'Being ordered…' : 'No valid one yet';
  const source = wildcard === undefined ? '' : `, by ${wildcard}`;
  return `Valid until ${issued?.expiresAt.slice(0, 10)}${source}. ${ordering ? 'Being renewed…' : 'Idunn renews it.'}`;
}
