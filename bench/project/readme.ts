import type { Result, Summary } from '../lib/result.ts';
import { shown } from '../lib/tables.ts';

export const FIGURES = {
  sent: 'sent',
  failed: 'failed',
  pause: 'longest time without a write',
  live: 'command to new version serving',
} as const;

const HEADING = '| | requests that failed | longest pause of writes | the new version is live after |\n';
const ROWS = { Compose: '`docker compose up`', 'kamal-proxy': 'kamal-proxy', Idunn: 'Idunn' };

/** The README with its table made from `result`. Without a result, the table says that nothing is measured. */
export function withFigures(readme: string, result: Pick<Result, 'figures'> | null): string {
  const [before, rest] = readme.split(HEADING);
  if (rest === undefined) throw new Error(`README.md has no table that begins with: ${HEADING}`);
  const rows = Object.entries(ROWS).map(([of, title]) => {
    const cells = result === null ? ['not measured yet', '–', '–'] : cellsOf(result.figures, of);
    return `| ${title} | ${cells.join(' | ')} |\n`;
  });
  return `${before}${HEADING}|---|--:|--:|--:|\n${rows.join('')}${rest.replace(/^(?:\|.*\n)*/, '')}`;
}

function cellsOf(figures: readonly Summary[], of: string): readonly string[] {
  const figure = (name: string): Summary => {
    const found = figures.find((one) => one.name === name && one.of === of);
    if (found === undefined) throw new Error(`${of}: '${name}' was not measured.`);
    return found;
  };
  // The first contender, which has no ratio, is Compose.
  const time = ({ ratio, median }: Summary): string =>
    `${shown(Number((ratio ?? 1).toPrecision(2)))} × (${(median / 1_000).toFixed(2)} s)`;
  const failed = `${shown(figure(FIGURES.failed).median)} of ${shown(figure(FIGURES.sent).median)}`;
  return [failed, time(figure(FIGURES.pause)), time(figure(FIGURES.live))];
}
