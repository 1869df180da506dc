import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import type { TestContext } from 'node:test';
import { CHROMIUM, launchBrowser } from '../browser.ts';
import { runGroups } from './run.ts';

/** Runs the quick form of one group of jobs, and fails the test unless each of its claims holds. */
export async function assertJobs(t: TestContext, group: string): Promise<void> {
  if (!existsSync(CHROMIUM)) return t.skip(`${CHROMIUM} is missing`);
  await using browser = await launchBrowser();
  const { claims, figures } = await runGroups([group], browser, { quick: true, note: (text) => t.diagnostic(text) });
  for (const skipped of figures.skippedJobs) await t.test(skipped, { skip: skipped });
  // A group that could not begin has nothing to claim.
  if (figures.skippedJobs.length > 0 && figures.jobs.axeRuns === 0) return t.skip(figures.skippedJobs.join('; '));
  assert.deepEqual(
    claims.filter(({ holds }) => !holds),
    [],
  );
}
