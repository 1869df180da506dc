import type { AcmeAuthority } from '@idunn/config';
import type { Code } from '@idunn/kernel';

export type ChallengeType = 'http-01' | 'tls-alpn-01';

export const ORDER_FAULTS = [
  'acme-not-configured',
  'certificate-authority-unreachable',
  'certificate-name-unproven',
  'certificate-not-stored',
  'certificate-rate-limited',
  'certificate-refused',
] as const satisfies readonly Code[];

/** Why an order gave no certificate. */
export interface OrderFault {
  readonly code: (typeof ORDER_FAULTS)[number];
  readonly reason: string;
  /** The authority's `Retry-After`, as a time of the wall clock. */
  readonly notBeforeMs: number | null;
}

/** The last of a series of consecutive failed orders. */
export interface OrderFailure extends OrderFault {
  /** The directory URL of the CA that was asked. Empty if the fleet names none. */
  readonly directory: string;
  readonly atMs: number;
  readonly count: number;
}

export interface IssuedCertificate {
  readonly file: string;
  readonly serial: string;
  readonly validFromMs: number;
  readonly expiresAtMs: number;
  /** How the certificate was obtained. `null` for a file that Idunn did not write. */
  readonly origin: { readonly directory: string; readonly challenge: ChallengeType; readonly atMs: number } | null;
  /** Replaces `origin` for a wildcard, because older daemons refuse an agent's answer whose `origin` has `dns-01`. */
  readonly dnsOrigin?: { readonly directory: string; readonly challenge: 'dns-01'; readonly atMs: number };
}

/** What the state directory stores for one host name. */
export interface NameRecord {
  readonly certificate: IssuedCertificate | null;
  readonly failure: OrderFailure | null;
  /** The ACME directory URL of an order that was placed but not completed. */
  readonly openOrder: string | null;
}

export interface CertificateOrder {
  /** The fleet's state directory. */
  readonly state: string;
  readonly authority: AcmeAuthority;
  readonly name: string;
  /** Tried in this order. */
  readonly challenges: readonly ChallengeType[];
}

export type OrderAnswer = { readonly kind: 'issued' } | ({ readonly kind: 'fault' } & OrderFault);
