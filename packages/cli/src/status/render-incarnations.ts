import type { IncarnationStatus } from '@idunn/client';
import { ago, short } from '../render/format.ts';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';
import { table, widthOf } from '../render/table.ts';

/** Expected, Present and Ready in columns, with a row for each incarnation. Disagreements appear below their row. */
export function truthTable(incarnations: readonly IncarnationStatus[], nowMs: number, style: Style): string[] {
  if (incarnations.length === 0) return [];
  const names = ['incarnation', 'role', 'Expected', 'Present', 'Ready'].map(style.dim);
  const cells = incarnations.map((one) => truthRow(one, nowMs, style));
  const rows = table([names, ...cells]);
  // On a narrow terminal, stack the three columns so that nothing is truncated.
  const narrow = Number.isFinite(style.columns) && rows.some((row) => widthOf(row) + TREE_COLUMNS > style.columns);
  const told = narrow ? cells.map((row) => stacked(names, row)) : rows.slice(1).map((row) => [row]);
  return [
    ...(narrow ? [] : rows.slice(0, 1)),
    ...incarnations.flatMap(({ disagreements }, index) => [
      ...(told[index] ?? []),
      ...disagreements.map(
        ({ code, detail }) => `  ${style.bad(`${signsOf(style).no} ${code}`)}: ${printable(detail)}`,
      ),
    ]),
  ];
}

/** The width of the tree branches to the left of a target's lines. */
const TREE_COLUMNS = 5;

/** Incarnation and role on one line, then Expected, Present and Ready on a line each. */
function stacked(
  [, , ...names]: readonly string[],
  [incarnation = '', role = '', ...truths]: readonly string[],
): string[] {
  return [`${incarnation}  ${role}`, ...table(names.map((name, index) => [`  ${name}`, truths[index] ?? '']))];
}

function truthRow(one: IncarnationStatus, nowMs: number, style: Style): string[] {
  const signs = signsOf(style);
  return [
    short(one.incarnation),
    one.replica === undefined ? one.role : `${one.role} ${one.replica}`,
    `${signs.yes} ${short(one.expected.revision)}`,
    presentCell(one, nowMs, style),
    readyCell(one, nowMs, style),
  ];
}

function readyCell({ ready, blockedBy = [] }: IncarnationStatus, nowMs: number, style: Style): string {
  const signs = signsOf(style);
  if (ready === null) return style.note(`${signs.doubt} not seen`);
  if (blockedBy.length > 0) return style.bad(`${signs.no} needs ${blockedBy.join(', ')}`);
  return style.good(`${signs.yes} ${short(ready.receipt)}, ${ago(ready.observedAt, nowMs)}`);
}

function presentCell({ present }: IncarnationStatus, nowMs: number, style: Style): string {
  const signs = signsOf(style);
  if (present === null) return style.note(`${signs.doubt} no presence yet`);
  const word = `${present.state} #${present.sequence}, ${ago(present.observedAt, nowMs)}`;
  if (!present.fresh) return style.note(`${signs.doubt} stale: ${word}`);
  switch (present.state) {
    case 'active':
      return style.good(`${signs.yes} ${word}`);
    case 'warming':
      return `${signs.wait} ${word}`;
    case 'degraded':
      return style.note(`! ${word}`);
    case 'failed':
      return style.bad(`${signs.no} ${word}`);
  }
}
