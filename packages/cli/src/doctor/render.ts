import type { Doctor, DoctorCheck } from '@idunn/client';
import { plainChecks, plural } from '../render/format.ts';
import { type Style, signsOf } from '../render/style.ts';
import { table } from '../render/table.ts';

export function renderDoctor({ checks }: Doctor, style: Style): string[] {
  if (!style.isBrief) return checkLines(checks, style);
  const shown = plainChecks(checks);
  // Problems go to the bottom, where the reader looks first. The summary check stays last.
  const sorted = shown.slice(0, -1).toSorted((a, b) => VERDICTS.indexOf(a.verdict) - VERDICTS.indexOf(b.verdict));
  const hidden = checks.length - shown.length;
  const more = hidden === 0 ? [] : [style.dim(`${plural(hidden, 'internal check')} passed; --verbose shows all`)];
  return [...more, ...checkLines([...sorted, ...shown.slice(-1)], style)];
}

const VERDICTS = ['good', 'note', 'unknown', 'bad'];

function checkLines(checks: Doctor['checks'], style: Style): string[] {
  const rows = table(checks.map((check) => [markOf(check, style), check.check, check.detail]));
  return rows.flatMap((row, index) => {
    const remedy = checks[index]?.remedy ?? null;
    return remedy === null ? [row] : [row, `    ${style.bold('what to do:')} ${remedy}`];
  });
}

function markOf({ verdict }: DoctorCheck, style: Style): string {
  const signs = signsOf(style);
  switch (verdict) {
    case 'good':
      return style.good(`${signs.yes} good`);
    case 'note':
      return style.note('! note');
    case 'bad':
      return style.bad(`${signs.no} bad`);
    case 'unknown':
      return style.note(`${signs.doubt} unknown`);
  }
}
