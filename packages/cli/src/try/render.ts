import type { TrialFinding, TrialResult } from '@idunn/init';
import { plural } from '../render/format.ts';
import { type Style, signsOf } from '../render/style.ts';

export const faultsOf = ({ findings }: TrialResult): readonly TrialFinding[] =>
  findings.filter(({ kind }) => kind === 'fault');

/** The closing line of a trial that found no fault. */
export function verdictOf(target: string, { untried, findings }: TrialResult, style: Style): string {
  const starts = `${style.note(signsOf(style).doubt)} ${target} starts`;
  if (findings.some(({ id, kind }) => kind === 'question' && id.startsWith('writes ')))
    return `${starts}, but with a write that fails when it is live`;
  if (untried.length > 0) return `${starts}. Not tried: all that needs ${untried.join(', ')}`;
  return `${style.good(signsOf(style).yes)} ${target} works as far as one start shows`;
}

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
