import type { RolloutOutcome, Topology } from '@idunn/ladder';
import { EXIT } from '../exit.ts';
import { type Style, signsOf } from '../render/style.ts';
import { table } from '../render/table.ts';

/**
 * The human-readable graph: one environment per line, lowest first, with its observed state. Each state has a sign and
 * a word.
 */
export function graphLines({ nodes, notes }: Topology, style: Style): readonly string[] {
  const signs = signsOf(style);
  const rows = nodes
    .toSorted((a, b) => a.rank - b.rank)
    .map(({ name, guarded, promotes_to, observation: seen }) => {
      const mark = {
        green: style.good(`${signs.yes} green`),
        failed: style.bad(`${signs.no} failed`),
        unknown: style.note(`${signs.doubt} unknown`),
        'never-run': style.dim(`${signs.never} never run`),
      }[seen.state];
      const why = seen.state === 'green' || seen.state === 'never-run' ? '' : seen.code;
      const promotionText = promotes_to.length === 0 ? '' : `${signs.arrow} ${promotes_to.join(', ')}`;
      const revisionText = 'revision' in seen ? (seen.revision ?? '') : '';
      return [mark, `${name}${guarded ? ' (guarded)' : ''}`, promotionText, revisionText, why];
    });
  return [...table(rows), ...notes.map((note) => style.bad(note))];
}

/** The closing sentence of a rollout, and its exit code. A rollback is a separate outcome (F18). */
export function rolloutEnd(outcome: RolloutOutcome, what: string): { readonly line: string; readonly exit: number } {
  switch (outcome.kind) {
    case 'promoted':
      return { line: `promoted: ${what} runs ${outcome.to}; before, ${outcome.from ?? 'nothing'}.`, exit: EXIT.done };
    case 'rolled-back':
      return { line: `rolled back: ${outcome.because}; ${what} runs ${outcome.to} again.`, exit: EXIT.rolledBack };
    case 'rollback-failed':
      return {
        line: `rollback failed: ${outcome.because}; the rollback failed too: ${outcome.rollbackBecause}.`,
        exit: EXIT.failed,
      };
    case 'no-anchor':
      return { line: `failed: ${outcome.because}; there is no earlier release to roll back to.`, exit: EXIT.failed };
  }
}
