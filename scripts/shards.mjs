// @ts-check
// Prints the plan and the last result of each shard. Exits with 0 only if all have passed on the current commit.
import { currentCommit } from './lib/checkout.mjs';
import { readDurations } from './lib/durations.mjs';
import { jobsOfAnyUser } from './lib/run-suite.mjs';
import { judgeReport, REPORTS_DIRECTORY, readReport } from './lib/shard-reports.mjs';
import { isShardCount, MOST_SHARDS, planLine, planShards } from './lib/shards.mjs';

const count = Number(process.argv[2]);
const directory = process.argv[3] ?? REPORTS_DIRECTORY;
if (!isShardCount(count)) {
  console.error(`usage: node scripts/shards.mjs N [DIRECTORY]\nN is the number of shards, from 1 to ${MOST_SHARDS}.`);
  process.exit(2);
}

const commit = currentCommit();
let passed = 0;
for (const [at, plan] of planShards(jobsOfAnyUser(), readDurations(), count).entries()) {
  const { hasPassed, text } = judgeReport(readReport(directory, { index: at + 1, count }), commit);
  if (hasPassed) passed += 1;
  console.log(`shard ${at + 1}/${count}: ${planLine(plan)}; ${text}`);
}
console.log(`${passed} of ${count} shards have passed on commit ${commit}`);
process.exitCode = passed === count ? 0 : 1;
