import type { ChallengeType, IssuedCertificate, NameRecord, OrderFailure } from '@idunn/drivers';

const MINUTE_MS = 60_000;
/** A renewal falls between these shares of the lifetime: before a third is left. */
const RENEWAL = { from: 0.6, to: 2 / 3 };
/** Doubling from five minutes fails five validations in the first hour, which is what Let's Encrypt allows. */
const BACK_OFF = { firstMs: 5 * MINUTE_MS, longestMs: 360 * MINUTE_MS, shortestMs: 1_000, jitter: 0.2 };
const STAGING = /^https:\/\/[^/]*\bstaging\b/;

export interface NameFacts extends NameRecord {
  /** Of the fleet's authority now; empty where it names none. */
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
  /** The failure that still counts. */
  readonly failure: OrderFailure | null;
  /** Whether a certificate is stored that has not expired. */
  readonly isValid: boolean;
  /** Whether a person should know of the failure. */
  readonly isIncident: boolean;
}

/** When and how the next certificate of a name is ordered. Jitter comes from the facts, so a restart moves nothing. */
export function scheduleOf(facts: NameFacts, nowMs: number): OrderSchedule {
  const { certificate, directory, isAsked } = facts;
  // Another authority's failures and limits say nothing of this one.
  const failure = facts.failure?.directory === directory ? facts.failure : null;
  const isValid = certificate !== null && certificate.expiresAtMs > nowMs;
  const isCurrent = isValid && !isOutdated(certificate, directory);
  const dueMs = isCurrent ? renewalMs(certificate) : nowMs;
  const isInterrupted = facts.openOrder === directory && failure === null;
  const ownMs =
    isAsked || isInterrupted ? nowMs : Math.max(dueMs, failure === null ? 0 : retryMs(failure, certificate, nowMs));
  // A renewal that was asked for before its time is not repeated. One failure of a due one is often a passing one.
  const isDue = dueMs <= nowMs;
  return {
    atMs: Math.max(ownMs, failure?.notBeforeMs ?? 0),
    challenges: challengesOf(facts, failure),
    failure,
    isValid,
    isIncident: failure !== null && isDue && (!isCurrent || failure.count > 1 || holdsBack(failure, certificate)),
  };
}

/** A busy authority that asks for less than Idunn waits anyway delays nothing. */
const holdsBack = (failure: OrderFailure, certificate: IssuedCertificate | null): boolean =>
  failure.code === 'certificate-rate-limited' ||
  (failure.notBeforeMs ?? 0) > retryMs(failure, certificate, failure.atMs);

/** No client trusts what a staging authority issues, so a trial with one name must not replace the others (I7). */
const isOutdated = ({ origin }: IssuedCertificate, directory: string): boolean =>
  origin !== null && directory !== '' && origin.directory !== directory && !STAGING.test(directory);

/** Authorities backdate certificates, which would make a short one due on arrival. */
const startMs = ({ validFromMs, origin }: IssuedCertificate): number => Math.max(validFromMs, origin?.atMs ?? 0);

function renewalMs(certificate: IssuedCertificate): number {
  const chance = Number.parseInt(certificate.serial.slice(-4), 16) / 0x1_0000;
  const share = RENEWAL.from + chance * (RENEWAL.to - RENEWAL.from);
  return Math.round(startMs(certificate) + share * (certificate.expiresAtMs - startMs(certificate)));
}

/** A short-lived certificate waits less, so that it too gets several tries before it expires. */
function retryMs({ atMs, count }: OrderFailure, certificate: IssuedCertificate | null, nowMs: number): number {
  // The clock was set back since.
  if (atMs > nowMs) return nowMs;
  const lifetimeMs = certificate === null ? Number.POSITIVE_INFINITY : certificate.expiresAtMs - startMs(certificate);
  const doubledMs = Math.min(BACK_OFF.firstMs, lifetimeMs / 100) * 2 ** (count - 1);
  const waitMs = Math.max(BACK_OFF.shortestMs, Math.min(doubledMs, BACK_OFF.longestMs, lifetimeMs / 24));
  return atMs + Math.round(waitMs * (1 + (BACK_OFF.jitter * (atMs % 1_000)) / 1_000));
}

/** What worked last comes first. Authorities count failed validations, so retries after one take turns. */
function challengesOf(facts: NameFacts, failure: OrderFailure | null): readonly ChallengeType[] {
  if (!facts.hasRedirect) return ['tls-alpn-01'];
  const both: readonly ChallengeType[] =
    facts.certificate?.origin?.challenge === 'tls-alpn-01' ? ['tls-alpn-01', 'http-01'] : ['http-01', 'tls-alpn-01'];
  if (facts.isAsked || failure?.code !== 'certificate-name-unproven') return both;
  return both.filter((_, index) => index !== failure.count % 2);
}
