import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { makeFleet } from '../../../../tests/e2e/lib/fleet.ts';
import { claim, type ProofRun } from '../../proof.ts';
import { withScope } from '../../stage.ts';
import { openTab, type Tab } from '../browser.ts';
import { type AxeReport, inspect, linkOf } from '../visit.ts';
import { JOBS } from './groups.ts';
import { tryAsOutsiders } from './outsiders.ts';

/** Runs one group of jobs on a fleet of its own. With a directory it also takes screenshots. */
export const runJobs = (group: string, browser: Browser, quick: boolean, directory?: string) =>
  withScope(async (scope) => {
    const load = JOBS[group];
    if (load === undefined) throw new Error(`the groups of jobs are ${Object.keys(JOBS).join(', ')}`);
    const fleet = await makeFleet(scope);
    const tabs: Tab[] = [];
    const report: AxeReport = {};
    const open = async (): Promise<Tab> => {
      const link = await linkOf(fleet, scope);
      const tab = await openTab(browser, new URL(link).origin);
      tabs.push(tab);
      await tab.page.goto(link);
      await tab.settled();
      return tab;
    };
    const look = async (name: string, tab = tabs[0]): Promise<void> => {
      if (tab === undefined) throw new Error('no tab is open');
      await inspect(tab.page, `${group}-${name}`, report, directory);
    };
    try {
      const {
        claims,
        requests,
        skipped = [],
      } = await (await load()).jobs({ fleet, scope, browser, quick, open, look });
      const complaints = tabs.flatMap((tab) => tab.complaints);
      return { claims, skipped, report, complaints, ...(await tryAsOutsiders(fleet, scope, requests)) };
    } catch (error) {
      if (directory !== undefined) await tabs[0]?.page.screenshot({ path: join(directory, `${group}-failed.png`) });
      throw error;
    } finally {
      for (const { page } of tabs) await page.context().close();
    }
  });

/** Runs groups of jobs, and returns their figures and claims. */
export async function runGroups(
  groups: readonly string[],
  browser: Browser,
  { quick, note }: Pick<ProofRun, 'quick' | 'note'>,
  directory?: string,
) {
  const results = [];
  for (const group of groups) {
    note(`everyday jobs: ${group}`);
    results.push(await runJobs(group, browser, quick, directory));
  }
  const looks = results.flatMap(({ report }) => Object.entries(report));
  const violations = looks.flatMap(([name, found]) => found.violations.map((one) => `${name}: ${one}`));
  const complaints = results.flatMap((one) => one.complaints);
  const unauthorized = results.flatMap((one) => one.unauthorized);
  const tries = results.reduce((sum, one) => sum + one.tries, 0);
  for (const fault of [...violations, ...complaints, ...unauthorized]) note(fault);
  return {
    figures: {
      jobs: { axeRuns: looks.length, axeViolations: violations.length },
      skippedJobs: results.flatMap((one) => one.skipped),
      forbiddenRequests: tries,
      unauthorized: unauthorized.length,
    },
    claims: [
      ...results.flatMap((one) => one.claims),
      claim(
        'axe and the console find nothing during the jobs',
        looks.length > 0 && violations.length + complaints.length === 0,
      ),
      claim('no request passes without the role, the session and the origin', tries > 0 && unauthorized.length === 0),
    ],
  };
}
