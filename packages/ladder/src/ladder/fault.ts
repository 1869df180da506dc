import { type Code, type Outcome, refusal, refused } from '@idunn/kernel';
import type { LadderLocation } from './model.ts';

/** One mistake in a ladder file. A refusal carries all of them at once in its detail, as `{ faults }`. */
export interface LadderFault extends LadderLocation {
  readonly code: Code;
  /** The field, as a path: `slots[2].guarded`; empty for the file as a whole. */
  readonly field: string;
  /** What is wrong, in one sentence without a full stop. */
  readonly message: string;
  /** The line that the fault disagrees with. */
  readonly related?: LadderLocation;
}

/** The limit on faults in one refusal. The reason gives the total. */
export const FAULT_LIMIT = 200;

/** One refusal for all faults: their own code when they share it, else `configuration-invalid`. */
export function refusedFaults(faults: readonly LadderFault[]): Outcome<never> {
  const [first] = faults;
  if (first === undefined) throw new TypeError('a refusal needs at least one fault');
  const code = faults.every((fault) => fault.code === first.code) ? first.code : 'configuration-invalid';
  const where = `${first.file}:${first.line}:${first.column}: ${first.message}`;
  const reason = faults.length === 1 ? `${where}.` : `${faults.length} faults, the first at ${where}.`;
  const detail = { faults: faults.slice(0, FAULT_LIMIT).map(faultJson) };
  return refused(refusal(code, reason, { remedy: REMEDIES[code] ?? REMEDY, detail }));
}

const REMEDY = 'Correct each listed line of the ladder file; idunn ladder check reads it again.';

/** These remedies replace the catalogue's, which refer to other files than the ladder file. */
const REMEDIES: Readonly<Partial<Record<Code, string>>> = {
  'unknown-field':
    'Remove the field or correct its spelling; docs/reference/ladder.md lists every field of a ladder file.',
  'production-unguarded': 'Say guarded: true, or give the slot the role that it really has.',
  'ladder-version-unknown': 'Say apiVersion: idunn.ladder/v1, or read the file with the version of Idunn it is for.',
};

/** Plain JSON: an absent `related` is left out. */
function faultJson({ related, ...fault }: LadderFault) {
  return { ...fault, ...(related === undefined ? {} : { related: { ...related } }) };
}
