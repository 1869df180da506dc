import { type Outcome, ok } from '@idunn/kernel';
import { type InstalledChart, type Slot, wouldDiscard } from '@idunn/ladder';
import type { ChartDrift } from '@idunn/ladder/kubernetes';
import type { Environment } from '../edge/environment.ts';
import { table } from '../render/table.ts';
import { type LadderOptions, withLadder } from './context.ts';
import { discardSentence } from './discard.ts';

/**
 * `idunn ladder compare FROM TO`: shows what runs in both slots, their charts, and what copying the data down would
 * lose.
 */
export const compare = (environment: Environment, from: string, to: string, options: LadderOptions): Promise<number> =>
  withLadder(environment, options, async (context) => {
    const { guard, open } = context;
    const [one, other] = [guard.look({ slot: from }), guard.look({ slot: to })];
    if (!one.ok) return one;
    if (!other.ok) return other;
    const running = async (slot: Slot) => {
      const operations = await context.operations(slot);
      return operations.ok ? operations.value.workloads({ namespace: slot.namespace }) : operations;
    };
    const charted = async (slot: Slot): Promise<Outcome<readonly InstalledChart[]>> => {
      const operations = await context.operations(slot);
      if (!operations.ok || operations.value.charts === undefined) return ok([]);
      return operations.value.charts({ namespace: slot.namespace });
    };
    const marked = async (slot: Slot) => {
      const data = await open.data(slot);
      if (data.ok) return data.value.watermark(slot);
      return { kind: 'unknown', because: data.refusal.reason } as const;
    };
    const [runs, ran] = [await running(one.value), await running(other.value)];
    const charts = await driftOf(await charted(one.value), await charted(other.value));
    const [mark, marks] = [await marked(one.value), await marked(other.value)];
    const discard =
      mark.kind === 'seen'
        ? wouldDiscard(mark.value, marks)
        : ({ kind: 'unknown', because: mark.kind === 'unknown' ? mark.because : `${from} holds no data` } as const);
    const releases = (read: typeof runs) =>
      read.ok
        ? read.value.map(({ name, release }) => `${name} ${release}`).join(', ') || 'nothing'
        : read.refusal.reason;
    const rows = [
      ['', from, to],
      ['runs', releases(runs), releases(ran)],
      ...charts.rows,
      ['data', markText(mark), markText(marks)],
    ];
    const side = (read: typeof runs, watermark: typeof mark) => ({
      workloads: read.ok ? read.value : null,
      watermark: watermark.kind === 'seen' ? watermark.value : null,
    });
    const sides = { from: side(runs, mark), to: side(ran, marks) };
    const value = { schema: 'idunn.ladder-compare/v1', ...sides, charts: charts.value, discard };
    return ok({ lines: [...table(rows), '', ...charts.lines, discardSentence(discard, to)], value });
  });

type Marked = Parameters<typeof wouldDiscard>[1];

function markText(mark: Marked): string {
  if (mark.kind === 'absent') return 'none';
  if (mark.kind === 'unknown') return `unknown: ${mark.because}`;
  const counts = Object.entries(mark.value.magnitude ?? {}).map(([name, count]) => `${count} ${name}`);
  return [mark.value.mark ?? 'no mark', ...counts].join(', ');
}

type Charts = Outcome<readonly InstalledChart[]>;

/**
 * Compares charts, as table rows and as sentences. Values may be secret, so only the paths at which they differ are
 * shown.
 */
async function driftOf(
  from: Charts,
  to: Charts,
): Promise<{
  readonly rows: readonly (readonly string[])[];
  readonly lines: readonly string[];
  readonly value: readonly ChartDrift[] | null;
}> {
  if (!from.ok || !to.ok) {
    const said = (charts: Charts): string => (charts.ok ? `${charts.value.length} charts` : charts.refusal.reason);
    return { rows: [['charts', said(from), said(to)]], lines: [], value: null };
  }
  if (from.value.length + to.value.length === 0) return { rows: [], lines: [], value: [] };
  const { chartDrift } = await import('@idunn/ladder/kubernetes');
  const value = chartDrift(from.value, to.value);
  return {
    rows: value.map((one) => [`chart ${one.chart}`, one.from ?? 'none', one.to ?? 'none']),
    lines: value.flatMap(({ chart, values }) =>
      values.length === 0 ? [] : [`The values of ${chart} differ at ${values.join(', ')}.`],
    ),
    value,
  };
}
