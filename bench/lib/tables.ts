import type { Result, Summary } from './result.ts';

export const shown = (value: number): string => value.toLocaleString('en', { maximumFractionDigits: 3 });

/** Markdown, with columns that line up in a terminal. The first two columns are text. */
function table(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, at) => Math.max(4, ...rows.map((row) => row[at]?.length ?? 0)));
  const rule = widths.map((width, at) => (at < 2 ? '-' : ':').padStart(width, '-'));
  const line = (row: readonly string[]): string =>
    `| ${widths.map((width, at) => (row[at] ?? '')[at < 2 ? 'padEnd' : 'padStart'](width)).join(' | ')} |`;
  return rows.toSpliced(1, 0, rule).map(line).join('\n');
}

const byName = (figures: readonly Summary[]): readonly (readonly Summary[])[] => [
  ...Map.groupBy(figures, ({ name }) => name).values(),
];

/** The figures that have a size, one list for each name. */
export const curvesOf = ({ figures }: Result): readonly (readonly Summary[])[] =>
  byName(figures.filter(({ size }) => size !== undefined));

export const titleOf = ([first]: readonly Summary[]): string => `${first?.name}, ${first?.unit}`;

function comparisons(figures: readonly Summary[]): string {
  const rows = byName(figures).flatMap((group) =>
    group.map(({ of, median, p99, samples, ratio }, at) => [
      at === 0 ? titleOf(group) : '',
      of,
      shown(median),
      samples === 1 ? '' : `${samples < 100 ? 'max ' : ''}${shown(p99)}`,
      shown(samples),
      ratio === null ? '' : shown(ratio),
    ]),
  );
  return table([['figure', 'of', 'median', 'p99', 'samples', '÷ first'], ...rows]);
}

function curves(result: Result): string {
  const sizes = [...new Set(result.figures.flatMap(({ size }) => size ?? []))].sort((a, b) => a - b);
  const cell = (point: Summary | undefined): string => {
    if (point === undefined) return '–';
    const { median, p99, samples } = point;
    return shown(median) + (samples === 1 ? '' : ` (${samples < 100 ? 'max ' : ''}${shown(p99)})`);
  };
  const rows = curvesOf(result).flatMap((curve) =>
    [...Map.groupBy(curve, ({ of }) => of)].map(([of, points], at) => {
      const [first = 0, last = 0] = [points[0]?.median, points.at(-1)?.median];
      return [
        at === 0 ? titleOf(curve) : '',
        of,
        ...sizes.map((size) => cell(points.find((point) => point.size === size))),
        [...new Set(points.map(({ samples }) => shown(samples)))].join(', '),
        first === 0 || points.length === 1 ? '' : shown(Number((last / first).toPrecision(2))),
      ];
    }),
  );
  return table([[`median (p99) by ${result.axis}`, 'of', ...sizes.map(shown), 'samples', 'last ÷ first'], ...rows]);
}

export function tablesOf(result: Result): string {
  const { name, quick, seconds, date, commit, machine, versions = {}, load, conditions, figures } = result;
  const single = figures.filter(({ size }) => size === undefined);
  const programs = Object.entries(versions).map(([program, version]) => `${program} ${version}`);
  const setting = [
    `\`npm run bench -- ${name}${quick ? ' --quick' : ''}\` took ${seconds} s on ${date}, at commit \`${commit}\`.`,
    `${machine}; ${programs.join(', ')}.`,
    `Load average before: ${load.before}. During the run the cores were ${load.busyPercent} % busy, ` +
      `and ${load.stolenPercent} % of their time was stolen.`,
    ...conditions,
  ];
  return [
    ...(single.length > 0 ? [comparisons(single)] : []),
    ...(single.length < figures.length ? [curves(result)] : []),
    setting.map((sentence) => `- ${sentence}`).join('\n'),
  ].join('\n\n');
}
