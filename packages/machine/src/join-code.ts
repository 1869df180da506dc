import { createHash } from 'node:crypto';
import { type Clock, digestBytes, elapsedMs, type Ids, moment } from '@idunn/kernel';
import type { JoinInvitation } from './connection.ts';
import { JOIN_CODE_MS } from './limits.ts';

/** Crockford's base 32, which has no I, L, O or U. */
const ALPHABET = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
/** Enough for the 128 bits of an id. */
const RANDOM_LETTERS = 26;
/** Checksum letters, which distinguish a typo from a code that the hub does not know. */
const CHECK_LETTERS = 2;

const lettersOf = (text: string, count: number): string =>
  [...createHash('sha256').update(text).digest().subarray(0, count)].map((byte) => ALPHABET[byte % 32]).join('');

const checked = (random: string): string => random + lettersOf(random, CHECK_LETTERS);

export function makeJoinCode(ids: Ids, clock: Clock): { readonly code: string; readonly invitation: JoinInvitation } {
  const letters = checked(lettersOf(ids.fresh('code'), RANDOM_LETTERS));
  return {
    code: letters.replace(/.{4}(?!$)/g, '$&-'),
    invitation: { secret: digestBytes(letters), made: moment(clock), usedBy: null },
  };
}

/** The invitation's secret, from its code as a person typed it; `null` if that is no code. */
export function secretOf(typed: string): string | null {
  const letters = typed
    .normalize('NFKC')
    .toUpperCase()
    .replace(/[\s\p{Dash}\p{Cf}]/gu, '')
    .replace(/O/g, '0')
    .replace(/[IL]/g, '1')
    .replace(/U/g, 'V');
  return letters === checked(letters.slice(0, RANDOM_LETTERS)) ? digestBytes(letters) : null;
}

/** Whether an invitation is unused and has not expired. After a reboot its age is unknown, so it counts as expired. */
export const isOpenInvitation = ({ made, usedBy }: JoinInvitation, clock: Clock): boolean =>
  usedBy === null && (elapsedMs(clock, made) ?? JOIN_CODE_MS) < JOIN_CODE_MS;
