import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { availableParallelism, cpus, loadavg, release, totalmem } from 'node:os';
import type { Benchmark, Figure, Outcome, Run } from './benchmark.ts';

export interface Summary extends Omit<Figure, 'samples'> {
  readonly median: number;
  /** By nearest rank: the largest, of fewer than 100 samples. */
  readonly p99: number;
  readonly samples: number;
  /** This median over that of the first contender with the same name and size; `null` for that one, and over 0. */
  readonly ratio: number | null;
}

export interface Result extends Omit<Outcome, 'figures'> {
  readonly schema: 'idunn.benchmark/v1';
  readonly name: string;
  readonly quick: boolean;
  readonly date: string;
  readonly seconds: number;
  readonly commit: string;
  readonly machine: string;
  /** The load average before the run, and the shares of all cores' time during it. */
  readonly load: { readonly before: number; readonly busyPercent: number; readonly stolenPercent: number };
  readonly figures: readonly Summary[];
}

const rounded = (value: number): number => (value < 1_000 ? Number(value.toPrecision(3)) : Math.round(value));

export function summaries(figures: readonly Figure[]): readonly Summary[] {
  const rank = ({ name, of, samples }: Figure, share: number): number => {
    const found = samples.toSorted((a, b) => a - b)[Math.ceil(samples.length * share) - 1];
    if (found === undefined || !samples.every(Number.isFinite)) throw new Error(`${of}: '${name}' was not measured.`);
    return found;
  };
  return figures.map((figure) => {
    const first = figures.find(({ name, size }) => name === figure.name && size === figure.size) ?? figure;
    const [median, base] = [rank(figure, 0.5), rank(first, 0.5)];
    const ratio = first === figure || base === 0 ? null : rounded(median / base);
    const p99 = rounded(rank(figure, 0.99));
    return { ...figure, samples: figure.samples.length, median: rounded(median), p99, ratio };
  });
}

/** From the first line of /proc/stat: user, nice, system, idle, iowait, irq, softirq, steal. */
function ticks(): { all: number; idle: number; stolen: number } {
  const fields = (readFileSync('/proc/stat', 'utf8').match(/\d+/g) ?? []).slice(0, 8).map(Number);
  const [, , , idle = 0, waiting = 0, , , stolen = 0] = fields;
  return { all: fields.reduce((sum, field) => sum + field), idle: idle + waiting, stolen };
}

function machine(): string {
  const system = /^PRETTY_NAME="(.*)"$/m.exec(readFileSync('/etc/os-release', 'utf8'))?.[1] ?? 'unknown system';
  const memory = `${Math.round(totalmem() / 2 ** 30)} GiB`;
  const cores = `${availableParallelism()} cores of ${cpus()[0]?.model}`;
  return `${cores}, ${memory}, ${system}, Linux ${release().split('-')[0]}`;
}

function commit(): string {
  const git = (...words: string[]): string =>
    execFileSync('git', words, { cwd: `${import.meta.dirname}/../..`, encoding: 'utf8' }).trim();
  const changed = git('status', '--porcelain', '--', '.', ':!docs', ':!bench/results') !== '';
  return git('rev-parse', '--short=8', 'HEAD') + (changed ? '-changed' : '');
}

export async function resultOf(name: string, benchmark: Benchmark, run: Run): Promise<Result> {
  const [begun, before, [load = 0]] = [new Date(), ticks(), loadavg()];
  const setting = { date: begun.toISOString().slice(0, 10), commit: commit(), machine: machine() };
  const outcome = await benchmark.run(run);
  const after = ticks();
  const percent = (part: 'idle' | 'stolen'): number => (100 * (after[part] - before[part])) / (after.all - before.all);
  const [busyPercent, stolenPercent] = [100 - percent('idle') - percent('stolen'), percent('stolen')];
  return {
    schema: 'idunn.benchmark/v1',
    name,
    quick: run.quick,
    ...setting,
    seconds: Math.round((Date.now() - begun.getTime()) / 1_000),
    load: { before: rounded(load), busyPercent: rounded(busyPercent), stolenPercent: rounded(stolenPercent) },
    ...outcome,
    versions: { Node: process.versions.node, ...outcome.versions },
    figures: summaries(outcome.figures),
  };
}
