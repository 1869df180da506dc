import { type Digest, digestBytes } from '@idunn/kernel';
import type { RestrictionState } from '../model/restrictions.ts';

/**
 * Compares this machine's restriction with the bucket's. `agreed` is the digest of the last text that both had. Only a
 * member that has seen a restriction can lift it, a missing one lifts nothing (I10), and no clock decides (R9).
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
