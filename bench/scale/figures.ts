import type { Figure } from '../lib/benchmark.ts';
import type { Usage } from './usage.ts';

/** Makes the points of one size. */
export const at =
  (size: number) =>
  (name: string, of: string, samples: readonly number[], unit = 'ms'): Figure => ({ name, of, unit, size, samples });

export const idle = (size: number, of: string, { cpuPercent, privateMib }: Usage, which = ''): Figure[] => [
  at(size)(`idle CPU${which}`, of, [cpuPercent], '% of a core'),
  at(size)(`private memory${which}`, of, [privateMib], 'MiB'),
];

/** What Idunn and its peers share a plot of. */
export const STATUS_OF_ALL = 'command for the status of all';
export const STATUS_OF_ONE = 'command for the status of one';
export const START = 'restart of the manager';
