// Decides when a certificate is ordered or renewed, and how long to wait after a failure.

import type { ChallengeType, IssuedCertificate, NameRecord, OrderFailure } from '@idunn/drivers';

const MINUTE_MS = 60_000;
/** A certificate is renewed between these fractions of its lifetime. */
const RENEWAL = { from: 0.6, to: 2 / 3 };
/** Doubling from five minutes allows five failed validations in the first hour, which is Let's Encrypt's limit. */
const BACK_OFF = { firstMs: 5 * MINUTE_MS, longestMs: 360 * MINUTE_MS, shortestMs: 1_000, jitter: 0.2 };
const STAGING = /^https:\/\/[^/]*\bstaging\b/;

export interface NameFacts extends NameRecord {
  /** The ACME directory URL that the fleet names now. Empty if it names none. */
  readonly directory: string;
  /** Whether a route of the name listens for plain HTTP. */
  readonly hasRedirect: boolean;
  /** An operator asked for an order now. */
  readonly isAsked: boolean;
}

export interface OrderSchedule {
  /** When to order, by the wall clock. */
  readonly atMs: number;
  readonly challenges: readonly ChallengeType[];
  /** The last failed order, or `null` if there is none at the current CA. */
  readonly failure: OrderFailure | null;
  /** Whether a certificate is stored that has not expired. */
  readonly isValid: boolean;
  /** Whether a person should know of the failure. */
  readonly isIncident: boolean;
}

/** When and how a name's next certificate is ordered. The jitter is deterministic, so a restart changes no time. */
export function scheduleOf(facts: NameFacts, nowMs: number): OrderSchedule {
  const { certificate, directory, isAsked } = facts;
  // Failures and rate limits of another CA do not apply.
  const failure = facts.failure?.directory === directory ? facts.failure : null;
  const isValid = certificate !== null && certificate.expiresAtMs > nowMs;
  const isCurrent = isValid && !isOutdated(certificate, directory);
  const dueMs = isCurrent ? renewalMs(certificate) : nowMs;

  const isInterrupted = facts.openOrder === directory && failure === null;
  const plannedMs =
    isAsked || isInterrupted ? nowMs : Math.max(dueMs, failure === null ? 0 : retryMs(failure, certificate, nowMs));
  // A failure is an incident only once the order is due, because a failed early renewal is not retried. While the
  // certificate is current, a first failure is often transient, so it counts only if the CA delays the retry.
  const isDue = dueMs <= nowMs;
  return {
    atMs: Math.max(plannedMs, failure?.notBeforeMs ?? 0),
    challenges: challengesOf(facts, failure),
    failure,
    isValid,
    isIncident: failure !== null && isDue && (!isCurrent || failure.count > 1 || caDelays(failure, certificate)),
  };
}

/** Whether the CA delays the retry: by a rate limit, or by a Retry-After that is longer than Idunn's own back-off. */
const caDelays = (failure: OrderFailure, certificate: IssuedCertificate | null): boolean =>
  failure.code === 'certificate-rate-limited' ||
  (failure.notBeforeMs ?? 0) > retryMs(failure, certificate, failure.atMs);

/**
 * Whether the certificate must be replaced because the fleet now names another CA. A switch to a staging CA replaces
 * nothing, because no client trusts its certificates (I7).
 */
function isOutdated(certificate: IssuedCertificate, directory: string): boolean {
  const from = originOf(certificate)?.directory;
  return from !== undefined && directory !== '' && from !== directory && !STAGING.test(directory);
}

export const isFromStaging = (certificate: IssuedCertificate): boolean =>
  STAGING.test(originOf(certificate)?.directory ?? '');

export const originOf = ({ origin, dnsOrigin }: IssuedCertificate): IssuedCertificate['origin' | 'dnsOrigin'] =>
  origin ?? dnsOrigin;

/**
 * When a certificate's lifetime begins, but no earlier than Idunn obtained it. CAs backdate certificates, which would
 * make a short-lived one due for renewal at once.
 */
const startMs = (certificate: IssuedCertificate): number =>
  Math.max(certificate.validFromMs, originOf(certificate)?.atMs ?? 0);

function renewalMs(certificate: IssuedCertificate): number {
  const jitter = Number.parseInt(certificate.serial.slice(-4), 16) / 0x1_0000;
  const share = RENEWAL.from + jitter * (RENEWAL.to - RENEWAL.from);
  return Math.round(startMs(certificate) + share * (certificate.expiresAtMs - startMs(certificate)));
}

/**
 * When to retry a failed order. A short-lived certificate waits less, so that it too gets several tries before it
 * expires.
 */
function retryMs({ atMs, count }: OrderFailure, certificate: IssuedCertificate | null, nowMs: number): number {
  // The failure lies in the future, so the clock was set back. Retry now.
  if (atMs > nowMs) return nowMs;
  const lifetimeMs = certificate === null ? Number.POSITIVE_INFINITY : certificate.expiresAtMs - startMs(certificate);
  const doubledMs = Math.min(BACK_OFF.firstMs, lifetimeMs / 100) * 2 ** (count - 1);
  const waitMs = Math.max(BACK_OFF.shortestMs, Math.min(doubledMs, BACK_OFF.longestMs, lifetimeMs / 24));
  return atMs + Math.round(waitMs * (1 + (BACK_OFF.jitter * (atMs % 1_000)) / 1_000));
}

/** The last successful challenge type comes first. CAs limit failed validations, so retries alternate the types. */
function challengesOf(facts: NameFacts, failure: OrderFailure | null): readonly ChallengeType[] {
  if (!facts.hasRedirect) return ['tls-alpn-01'];
  const both: readonly ChallengeType[] =
    facts.certificate?.origin?.challenge === 'tls-alpn-01' ? ['tls-alpn-01', 'http-01'] : ['http-01', 'tls-alpn-01'];
  if (facts.isAsked || failure?.code !== 'certificate-name-unproven') return both;
  return both.filter((_, index) => index !== failure.count % 2);
}
