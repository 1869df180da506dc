import { claim, type Proof, round } from '../proof.ts';

/** One hostile thing, tried with its protection in place and with the protection switched off. */
export interface HostileCase {
  readonly name: string;
  /** With the protection: `escaped` says whether it got through, `refusal` by which code it was refused, if it was. */
  attempt(): Promise<{ readonly escaped: boolean; readonly refusal: string | null }>;
  /** The positive control, without the protection: the same thing must get through, or the attempt shows nothing. */
  control(): Promise<{ readonly succeeded: boolean }>;
}

/** Tries each with and without its protection. Fewer than `least` show too little. */
export async function judgeCases(
  cases: readonly HostileCase[],
  least: number,
  note: (text: string) => void,
): ReturnType<Proof['run']> {
  const escaped: string[] = [];
  const untold: string[] = [];
  const refused: Record<string, number> = {};
  const begun = performance.now();
  for (const each of cases) {
    const { escaped: out, refusal } = await each.attempt();
    const { succeeded } = await each.control();
    const control = succeeded ? '' : 'CONTROL FAILED ';
    note(`${out ? 'ESCAPED' : 'held   '} ${control}${each.name}${refusal === null ? '' : ` (${refusal})`}`);
    if (out) escaped.push(each.name);
    if (!succeeded) untold.push(each.name);
    if (refusal !== null) refused[refusal] = (refused[refusal] ?? 0) + 1;
  }
  return {
    figures: {
      attempts: cases.length,
      escaped: escaped.length,
      controls: cases.length - untold.length,
      refused,
      spentMs: round(performance.now() - begun),
    },
    claims: [
      claim('nothing got through', escaped.length === 0),
      claim('every attempt gets through without its protection', untold.length === 0),
      claim(`at least ${least} things were tried`, cases.length >= least),
    ],
  };
}
