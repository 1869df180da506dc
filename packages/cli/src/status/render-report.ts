import type { RehearsalReport } from '@idunn/client';
import { type ReportRow, reportRows } from '@idunn/client/steps';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';
import { table } from '../render/table.ts';

/** What a rehearsal saw. The brief form only counts the pages and tables that did not change. */
export function renderReport(report: RehearsalReport | undefined, style: Style): string[] {
  if (report === undefined) return [];
  const { pages, counts } = reportRows(report);
  const lines = [printable(report.summary), ...rowLines('PAGE', pages, style), ...rowLines('DATA', counts, style)];
  return ['', style.bold('On the copy'), ...lines.map((line) => `  ${line}`.trimEnd())];
}

function rowLines(title: string, rows: readonly ReportRow[], style: Style): string[] {
  const shown = style.isBrief ? rows.filter(({ change }) => change !== 'same') : rows;
  if (shown.length === 0) return [];
  const cells = shown.map(({ name, where, before, after, change }) => [
    printable(name),
    printable(where),
    before,
    change === 'flagged' ? `${style.bad(after)} !` : after,
  ]);
  const hidden = rows.length - shown.length;
  const head = [title, '', 'BEFORE', 'AFTER'].map((name) => style.dim(name));
  return ['', ...table([head, ...cells]), ...(hidden > 0 ? [style.dim(`and ${hidden} more without a change`)] : [])];
}
