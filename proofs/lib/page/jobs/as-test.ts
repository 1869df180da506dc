import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { launchBrowser } from '../browser.ts';
import { runGroups } from './run.ts';

/** Runs the quick form of one group of jobs, and fails the test unless each of its claims holds. */
export async function assertJobs(t: TestContext, group: string): Promise<void> {
  await using browser = await launchBrowser();
  const { claims, figures } = await runGroups([group], browser, { quick: true, note: (text) => t.diagnostic(text) });
  for (const skipped of figures.skippedJobs) await t.test(skipped, { skip: skipped });
  assert.deepEqual(
    claims.filter(({ holds }) => !holds),
    [],
  );
}
