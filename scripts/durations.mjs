// @ts-check
// `node scripts/durations.mjs [FILE…]` merges timings into scripts/durations.json: by default, those of this clone.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { DURATIONS_FILE, isMeasured, mergeDurations, readDurations, TIMINGS_FILE } from './lib/durations.mjs';
import { jobsOfAnyUser } from './lib/run-suite.mjs';

const files = process.argv.length > 2 ? process.argv.slice(2) : [TIMINGS_FILE];
const absent = files.find((file) => !existsSync(file));
if (absent !== undefined) {
  console.error(`There is no file ${absent}. Run npm run verify first, or name the timings.jsonl of another clone.`);
  process.exit(2);
}

const timings = files.flatMap((file) => readFileSync(file, 'utf8').match(/.+/g) ?? []).map((line) => JSON.parse(line));
const jobs = jobsOfAnyUser();
const durations = mergeDurations(readDurations(), timings, jobs);
writeFileSync(DURATIONS_FILE, `${JSON.stringify(durations, null, 2)}\n`);
console.log(
  `${jobs.filter((job) => isMeasured(job, durations)).length} of ${jobs.length} jobs have a measured duration`,
);
