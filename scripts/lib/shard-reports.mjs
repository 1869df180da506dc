// @ts-check
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { countsLine } from './closing-lines.mjs';
import { ROOT } from './root.mjs';

/** @typedef {import('./shards.mjs').Shard} Shard */
/**
 * How the last run of a shard ended. An interruption counts as a failure. `commit` is `null` unless the checkout was
 * exactly one commit from start to end.
 *
 * @typedef {import('./run-jobs.mjs').Tally & { commit: string | null, tookS: number }} ShardReport
 */

export const REPORTS_DIRECTORY = join(ROOT, 'node_modules/.cache/verify');

/** @type {(directory: string, shard: Shard) => string} */
const fileOf = (directory, { index, count }) => join(directory, `shard-${index}-of-${count}.json`);

/** @type {(directory: string, shard: Shard, report: ShardReport) => void} */
export function writeReport(directory, shard, report) {
  mkdirSync(directory, { recursive: true });
  writeFileSync(fileOf(directory, shard), JSON.stringify(report));
}

/** @type {(directory: string, shard: Shard) => ShardReport | null} */
export function readReport(directory, shard) {
  const file = fileOf(directory, shard);
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : null;
}

/** @type {(report: ShardReport | null, commit: string) => { hasPassed: boolean, text: string }} */
export function judgeReport(report, commit) {
  if (report === null) return { hasPassed: false, text: 'has not run' };
  if (report.commit === null) return { hasPassed: false, text: 'ran with uncommitted changes, which does not count' };
  if (report.commit !== commit) return { hasPassed: false, text: `ran on another commit, ${report.commit}` };
  return { hasPassed: report.failed === 0, text: `${countsLine(report)} in ${(report.tookS / 60).toFixed(1)} min` };
}
