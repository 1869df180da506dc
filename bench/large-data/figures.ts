// Turns the measured cases into the table, and holds them against the aims.
import type { Figure } from '../lib/benchmark.ts';
import { summaries } from '../lib/result.ts';
import type { Measured } from './case.ts';

const AIMS = { growth: { ext4: 2.5, XFS: 1.5 }, waitMs: 1_000, addedShare: 0.5, upload: 1.2, memoryMib: 500 };

export function figuresOf(measured: Measured): Figure[] {
  const { fileSystem, gigabytes, deployments, addedBytes, dataBytes, uploads } = measured;
  const figure = (name: string, unit: string, samples: readonly number[], who = 'Idunn'): Figure => ({
    name,
    unit,
    of: `${who} on ${fileSystem}`,
    size: gigabytes,
    samples,
  });
  const timesMs = deployments.map(({ ms }) => ms);
  const waitsMs = deployments.map(({ longestWaitMs }) => longestWaitMs);
  const ofUploads = Object.entries({ Idunn: uploads.byIdunn, restic: uploads.byRestic }).flatMap(([who, all]) => {
    const [ms, megabytes] = [all.map((one) => one.ms), all.map((one) => one.bytes / 1e6)];
    return [figure('off-site backup', 'ms', ms, who), figure('sent off-site', 'MB', megabytes, who)];
  });
  return [
    figure('the first deployment', 'ms', timesMs.slice(0, 1)),
    figure('one changed line', 'ms', timesMs.slice(1)),
    figure('longest wait', 'ms', waitsMs),
    figure('disk added', '% of the data', [(100 * addedBytes) / dataBytes]),
    ...ofUploads,
    figure('memory in a deployment', 'MiB', [Math.max(...deployments.map(({ peakMib }) => peakMib))]),
    figure('memory with restic', 'MiB', [uploads.peakMib]),
  ];
}

function summaryOf(measured: Measured, name: string, who = 'Idunn'): { median: number; p99: number } {
  const found = summaries(figuresOf(measured)).find((one) => one.name === name && one.of.startsWith(who));
  if (found === undefined) throw new Error(`There is no figure '${name}' of ${who}.`);
  return found;
}

const beside = (value: number, aim: number, unit: string): string =>
  `${Number(value.toPrecision(3))} ${unit} (aim ${aim}${value > aim ? ', missed' : ''})`;

/** One case beside its aims. */
export function verdictOf(measured: Measured): string {
  const { fileSystem, gigabytes, files, dataBytes, databaseBytes, addedBytes, uploads } = measured;
  const overRestic = (name: string): string =>
    beside(summaryOf(measured, name).median / summaryOf(measured, name, 'restic').median, AIMS.upload, '×');
  return [
    `${fileSystem}, ${gigabytes} GB, with ${files} files and ${Math.round(databaseBytes / 1e6)} MB of PostgreSQL:`,
    `longest wait ${beside(summaryOf(measured, 'longest wait').p99, AIMS.waitMs, 'ms')};`,
    `disk added ${beside(addedBytes / dataBytes, AIMS.addedShare, '× the data')};`,
    `against restic, time ${overRestic('off-site backup')} and bytes ${overRestic('sent off-site')};`,
    `memory with restic ${beside(uploads.peakMib, AIMS.memoryMib, 'MiB')};`,
    `${measured.failedRequests} of ${measured.requests} requests failed.`,
  ].join(' ');
}

/** For each file system that has several sizes: one changed line at the last size, against the first. */
export function growthOf(all: readonly Measured[]): string[] {
  return [...Map.groupBy(all, ({ fileSystem }) => fileSystem)].flatMap(([fileSystem, [small, ...others]]) => {
    const large = others.at(-1);
    if (small === undefined || large === undefined) return [];
    const ratio = summaryOf(large, 'one changed line').median / summaryOf(small, 'one changed line').median;
    const sizes = `at ${large.gigabytes} GB against ${small.gigabytes} GB`;
    return `${fileSystem}: one changed line ${sizes} takes ${beside(ratio, AIMS.growth[fileSystem], '×')}.`;
  });
}
