import type { TrialFinding, TrialResult } from '@idunn/init';
import { plural } from '../render/format.ts';
import { type Style, signsOf } from '../render/style.ts';

export const faultsOf = ({ findings }: TrialResult): readonly TrialFinding[] =>
  findings.filter(({ kind }) => kind === 'fault');

/** The last word on a trial without a fault. */
export const verdictOf = (target: string, { untried }: Pick<TrialResult, 'untried'>, style: Style): string =>
  untried.length === 0
    ? `${style.good(signsOf(style).yes)} ${target} works as far as one start shows`
    : `${style.note(signsOf(style).doubt)} ${target} starts. Not tried: all that needs ${untried.join(', ')}`;

/** What a trial has seen, corrected and left open. */
export function renderTrial(result: TrialResult, style: Style): string[] {
  const { findings, corrections, starts, commit } = result;
  const signs = signsOf(style);
  const part = (title: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : ['', style.bold(title), ...lines];
  const listed = (kind: TrialFinding['kind'], sign: string): string[] =>
    findings
      .filter((one) => one.kind === kind)
      .flatMap(({ what, output = '', remedy }) => [
        `  ${sign} ${what}`,
        ...(output === '' ? [] : output.split('\n').map((line) => style.dim(`      | ${line}`))),
        ...(remedy === undefined ? [] : [`      ${remedy}`]),
      ]);
  const patched = corrections.length === 0 ? '' : ', with the patch';
  return [
    ...part(`Seen in ${plural(starts, 'start')} of ${commit.slice(0, 12)}${patched}`, listed('seen', signs.yes)),
    ...part(
      'Corrected by the patch',
      corrections.flatMap(({ what, change }) => [`  + ${what}`, style.dim(`      ${change}`)]),
    ),
    ...part('Check these', listed('question', style.note(signs.doubt))),
    ...part('Still wrong', listed('fault', style.bad(signs.no))),
  ];
}
