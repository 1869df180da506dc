import { type Digest, digestBytes } from '@idunn/kernel';
import type { RestrictionState } from '../model/restrictions.ts';

/**
 * Decides how to reconcile this machine's restriction with the bucket's. `agreed` is the digest of the last text that
 * both had, so it shows which side has changed without using a clock (R9). A member can therefore lift only a
 * restriction that it has seen, and a missing one lifts nothing (I10). If both sides changed, the stricter one wins.
 */
export function mergeRestriction(
  own: RestrictionState | null,
  shared: RestrictionState | null,
  agreed: Digest | null,
): 'same' | 'send' | 'adopt' | 'conflict' {
  if (own?.text === shared?.text) return 'same';
  if (own === null) return 'adopt';
  if (shared === null || digestBytes(shared.text) === agreed) return 'send';
  if (digestBytes(own.text) === agreed) return 'adopt';
  if (own.strictness === null || shared.strictness === null) return 'conflict';
  return own.strictness > shared.strictness ? 'send' : 'adopt';
}
