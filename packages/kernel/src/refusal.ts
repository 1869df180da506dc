import type { Code } from './catalogue/index.ts';
import { catalogue } from './catalogue/index.ts';
import { acceptFlags, type Question } from './consent.ts';
import type { Json } from './json.ts';

/** A result that changed nothing, with the reason and the remedy. It is a value, and is never thrown across a port. */
export interface Refusal {
  readonly code: Code;
  /** One sentence: what was refused and why, with the specific names. */
  readonly reason: string;
  /** What to do next, a command where there is one. */
  readonly remedy: string;
  /** Faults, last presence, last probe, last log lines: whatever the person needs to see. */
  readonly detail?: Json;
}

/** How the OS and SQLite report a full disk. Any write can hit this, under any refusal code. */
const NO_ROOM = /\bE(?:NOSPC|DQUOT)\b|no space left on device|database or disk is full/i;

/** Builds a refusal. The remedy comes from the catalogue unless the caller gives a more specific one. */
export function refusal(code: Code, reason: string, more: { remedy?: string; detail?: Json } = {}): Refusal {
  return {
    code,
    reason,
    remedy: more.remedy ?? catalogue[NO_ROOM.test(reason) ? 'disk-full' : code].remedy,
    ...(more.detail === undefined ? {} : { detail: more.detail }),
  };
}

interface AskingOptions {
  readonly otherwise?: string;
  readonly detail?: { readonly [key: string]: Json };
  /** The service whose `idunn up` gives the consent, if the refused command may take none. */
  readonly through?: string;
  /** The command that gives it there, if that is not `up`. */
  readonly verb?: 'up' | 'remove';
}

/**
 * A refusal that consent lifts. The command and the page ask its questions, and repeat the request with the answers.
 * `otherwise` names the safe way out, in whole sentences.
 */
export function asking(
  code: Code,
  questions: readonly Question[],
  { otherwise, detail, through, verb = 'up' }: AskingOptions = {},
): Refusal {
  const flags = acceptFlags(questions.map(({ consent }) => consent));
  const how = through === undefined ? 'repeat the command with' : `first run idunn ${verb} ${through}`;
  const remedy = [otherwise, `To go on all the same, ${how} ${flags}`].filter(Boolean).join(' ');
  const reason = questions.map(({ danger }) => danger).join('\n');
  return refusal(code, reason, { remedy, detail: { ...detail, questions: [...questions] } });
}

/** The code with which the engine and the drivers refuse to leave a container's data behind. */
export const DROPS_DATA: Code = 'compose-drops-data';

/** Goes by the reason, which quotes the error of the OS, of SQLite or of a program. */
export const isDiskFull = ({ reason }: Refusal): boolean => NO_ROOM.test(reason);

/** A result that is either a value or a refusal. */
export type Outcome<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly refusal: Refusal };

export const ok = <T>(value: T): Outcome<T> => ({ ok: true, value });
export const refused = (refusal: Refusal): Outcome<never> => ({ ok: false, refusal });
