// Decides whether a domain uses a wildcard certificate or needs its own. Pure.

import type { IssuedCertificate, NameRecord } from '@idunn/drivers';
import { isFromStaging } from './schedule.ts';

/**
 * If only this share of a wildcard's lifetime is left, its renewal has long failed. Each name then orders its own
 * certificate.
 */
const LAST_SHARE = 0.1;

/** Whether names can rely on this wildcard certificate. */
export const isReliable = (wildcard: IssuedCertificate | null, nowMs: number): boolean =>
  wildcard !== null && wildcard.expiresAtMs - nowMs > LAST_SHARE * (wildcard.expiresAtMs - wildcard.validFromMs);

/**
 * What a name under a wildcard does. `covered`: it has the wildcard's certificate. `copy`: it should get it. `own`: it
 * keeps or orders its own. No name waits for the wildcard's first order, because DNS may take an hour.
 */
export function coverageOf(
  { certificate: wildcard, failure }: Pick<NameRecord, 'certificate' | 'failure'>,
  stored: IssuedCertificate | null,
  nowMs: number,
): 'covered' | 'copy' | 'own' {
  const own = stored !== null && stored.expiresAtMs > nowMs ? stored : null;
  if (wildcard === null || wildcard.expiresAtMs <= nowMs) return 'own';
  if (failure !== null && !isReliable(wildcard, nowMs)) return 'own';
  if (own === null) return 'copy';
  if (own.serial === wildcard.serial) return 'covered';
  // No client trusts a staging authority, so its wildcard must not replace a real certificate (I7).
  if (isFromStaging(wildcard) && !isFromStaging(own)) return 'own';
  return wildcard.expiresAtMs > own.expiresAtMs ? 'copy' : 'own';
}
