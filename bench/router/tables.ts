import type { Cost, Switching } from './measure.ts';

/** Each list is in the order of `proxies`, of which the first is the router. */
export interface Results {
  readonly proxies: readonly string[];
  readonly costs: Readonly<Record<string, readonly (Cost | null)[]>>;
  readonly residentMib: readonly number[];
  readonly switching: readonly Switching[];
}

type Figure = number | null | undefined;

const shown = (figure: Figure): string =>
  figure?.toLocaleString('en', { maximumFractionDigits: figure < 100 ? 1 : 0 }) ?? '–';
const row = (cells: readonly string[]): string => `| ${cells.join(' | ')} |\n`;

/** As Markdown. */
export function tablesOf({ proxies, costs, residentMib, switching }: Results): string {
  const table = (title: string, rows: readonly (readonly string[])[]): string =>
    [[title, ...proxies], ['---', ...proxies.map(() => '---:')], ...rows].map(row).join('');
  const byLoad = (cell: (cost: Cost, router: Cost) => string): string[][] =>
    Object.entries(costs).map(([load, all]) => [
      load,
      ...all.map((cost) => (cost === null ? '–' : cell(cost, all[0] ?? cost))),
    ]);
  const cpu = byLoad(
    (cost, router) => shown(cost.cpuUs) + (cost === router ? '' : ` (${(router.cpuUs / cost.cpuUs).toFixed(2)})`),
  );
  const rates = byLoad(({ perSecond, failed }) => shown(perSecond) + (failed === 0 ? '' : `, ${failed} failed`));
  const latencies = byLoad(({ addedLatencyUs }) => shown(addedLatencyUs));
  const ofSwitch = (title: string, field: keyof Switching): string[] => [
    title,
    ...proxies.map((_, at) => shown(switching[at]?.[field])),
  ];
  const ratios = switching.map(({ medianMs }) => (medianMs / (switching[0]?.medianMs ?? medianMs)).toFixed(2));
  return [
    ...(cpu.length === 0
      ? []
      : [
          table('µs of CPU a request (router ÷ this)', cpu),
          table('requests a second', rates),
          table('µs of added latency', latencies),
        ]),
    table('memory', [['MiB resident after the loads', ...residentMib.map(shown)]]),
    table('switches', [
      ofSwitch('ms to the new member, median', 'medianMs'),
      ['this ÷ router', ...proxies.map((_, at) => ratios[at] ?? '–')],
      ofSwitch('ms to the new member, longest', 'longestMs'),
      ofSwitch('ms of the longest hold', 'longestHoldMs'),
      ofSwitch('requests during the switches', 'requests'),
      ofSwitch('of which failed', 'failed'),
    ]),
  ].join('\n');
}
