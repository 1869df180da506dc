import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import { silenceAnAgent } from './lib/page/agent.ts';
import { launchBrowser, NO_CHROMIUM, openTab } from './lib/page/browser.ts';
import { demoFleet } from './lib/page/demo.ts';
import { JOBS, QUICK_GROUPS } from './lib/page/jobs/groups.ts';
import { runGroups } from './lib/page/jobs/run.ts';
import { REQUESTS, readOverview } from './lib/page/overview.ts';
import { steerAndRevoke } from './lib/page/stages.ts';
import { SERVICES, thousand } from './lib/page/thousand.ts';
import {
  type AxeReport,
  deployAndGoBack,
  firstView,
  inspect,
  linkOf,
  rowOf,
  staleness,
  VIEWS,
} from './lib/page/visit.ts';
import { claim, type Proof, type ProofRun, spread } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

const FIRST_VIEW_LIMIT_BYTES = 200_000;
const DRAWN_LIMIT_MS = 100;

export const proof: Proof = {
  name: 'page',
  promise:
    'In a real browser the page shows the fleet, says when it is stale, does each everyday job, and stays quick.',
  skip: NO_CHROMIUM,
  run: (options) =>
    withScope(async (scope) => {
      const { quick, note } = options;
      const directory =
        process.env['IDUNN_PAGE_REPORT'] ?? (quick ? undefined : await mkdtemp(join(tmpdir(), 'idunn-page-')));
      if (directory !== undefined) await mkdir(directory, { recursive: true });
      const browser = await launchBrowser();
      scope.after(() => browser.close());
      // The real fleet ends before the page is timed: its services would take the browser's cores.
      const real = await withScope((own) => withRealFleet(browser, own, options, directory));
      const jobs = await runGroups(quick ? QUICK_GROUPS : Object.keys(JOBS), browser, options, directory);

      note(`${SERVICES} made-up services`);
      const crowd = await thousand(browser, real.status, quick ? 5 : 100, directory);
      const drawnMs = spread(crowd.drawnMs);
      const { planted, ...long } = crowd.longTasksMs;
      const longest = Object.entries(long).map(([when, tasks]) => [when, Math.max(0, ...tasks)] as const);
      const timed = [
        claim(
          `with ${SERVICES} services each change is drawn within ${DRAWN_LIMIT_MS} ms`,
          drawnMs.max < DRAWN_LIMIT_MS,
        ),
        claim(
          'no task takes over 50 ms while it loads, changes, scrolls and filters',
          longest.every(([, ms]) => ms === 0),
        ),
      ];
      for (const fault of crowd.faults) note(fault);
      return {
        figures: {
          browser: browser.version(),
          ...real.figures,
          ...jobs.figures,
          changes: crowd.drawnMs.length,
          drawnMs,
          longestTaskMs: Object.fromEntries(longest),
          rowsInDocument: crowd.rows,
          report: directory ?? null,
        },
        claims: [
          ...real.claims,
          ...jobs.claims,
          claim(
            'a long list holds few rows, reaches its end, and keeps its filter in the address',
            crowd.rows < 60 && crowd.reachesLast,
          ),
          claim('one request brings the charts and deployments of all visible services', crowd.asksOnce),
          claim('the eight words for health have eight shapes', crowd.shapes === 8),
          claim('an empty fleet leads to the first service', crowd.emptyLeadsOn),
          claim('the long list, the empty one and rare states are drawn without a fault', crowd.faults.length === 0),
          claim('a task of 70 ms that the proof plants is noticed', planted.length > 0),
          // The quick form runs beside other work.
          ...(quick ? [] : timed),
        ],
      };
    }),
};

async function withRealFleet(browser: Browser, scope: Scope, { quick, note }: ProofRun, directory?: string) {
  const { fleet, shop, daemon } = await demoFleet(scope);
  note('the services run; logging in by the link of idunn open');
  const link = await linkOf(fleet, scope);
  const tab = await openTab(browser, new URL(link).origin);
  const { page, complaints, settled } = tab;
  const first = await firstView(tab, link);

  const clear = rowOf(page, 'orders').getByRole('button', { name: 'Clear freeze' });
  await clear.waitFor();
  await rowOf(page, 'payments').getByText('unhealthy', { exact: true }).waitFor();
  const shown = await page.locator('.app-card-name :is(h2, .health)').allInnerTexts();
  const isTroubleFirst = shown.slice(0, 4).join(' ').replaceAll(/\s+/g, ' ') === 'payments unhealthy orders waiting';
  const namesTheWait = /waited .* on the freeze .*Stocktaking/.test(await rowOf(page, 'orders').innerText());
  const title = await page.title();
  await shop.ask('ledger');
  const facts = {
    '.app-card-address': /^http:/,
    '.last-deployment': /^Deployed \S.* ago by \S/,
    '.sparkline': /^[1-9]\d* request/,
  };
  for (const [selector, hasText] of Object.entries(facts)) {
    const fact = rowOf(page, 'ledger').locator(selector, { hasText });
    await fact.waitFor({ timeout: 30_000 }).catch(() => complaints.push(`the card of a service lacks ${selector}`));
  }

  note('every view, in both themes');
  const report: AxeReport = {};
  const look = async (name: string): Promise<void> => {
    await inspect(page, name, report, directory);
    note(`${name}: ${report[`${name}-light`]?.violations.join('; ') || 'clean'}`);
  };
  for (const [name, [path, text]] of Object.entries(VIEWS)) {
    await page.goto(path);
    const drawn = page.locator('main').filter({ hasText: text });
    await drawn.waitFor({ timeout: 30_000 }).catch(() => complaints.push(`${path} does not show "${text}"`));
    await settled();
    await look(name);
  }

  // More tabs than a browser has connections. The newest holds the stream, so the first hears all by way of it.
  await page.goto('/');
  const others = [];
  for (let count = 0; count < (quick ? 1 : 7); count += 1) {
    const other = await page.context().newPage();
    await other.goto('/');
    await rowOf(other, 'orders').waitFor();
    others.push(other);
  }
  note('a deployment and a rollback, pressed in the page');
  await page.bringToFront();
  for (let count = 0; count < REQUESTS; count += 1) await shop.ask('ledger');
  const pressed = await deployAndGoBack(page, fleet, shop, look);
  for (const other of others) await other.close({ runBeforeUnload: true });
  const overview = await readOverview(page, fleet, shop, look);
  await page.getByRole('link', { name: 'Services', exact: true }).click();
  await settled();
  const beforeLoss = complaints.splice(0);

  note('the daemon is stopped, then killed, then started again');
  await page.locator('.connection.live').waitFor();
  process.kill(daemon, 'SIGSTOP');
  const silent = await staleness(page).finally(() => process.kill(daemon, 'SIGCONT'));
  await page.locator('.connection.live').waitFor();
  process.kill(daemon, 'SIGKILL');
  const killed = await staleness(page);
  await look('stale');
  await fleet.daemon();
  await page.locator('.connection.live').waitFor();
  await clear.click();
  await page.getByRole('dialog').getByRole('button', { name: 'Clear freeze' }).click();
  await rowOf(page, 'orders').getByText('healthy', { exact: true }).waitFor();
  await rowOf(page, 'storefront').getByText('healthy', { exact: true }).waitFor();
  const resumed = (await shop.ask('orders')).version === 2;

  const status = await fleet.client.status();
  if (!status.ok) throw new Error(status.refusal.reason);

  note('a rollout and a revocation, steered in the page');
  const steered = await steerAndRevoke(page, fleet, shop, look);

  note('an agent that is stopped and started');
  const agent = await silenceAnAgent(page, fleet, scope, async (name) => {
    if (!quick || name === 'machines-silent') await look(name);
  });

  // The browser itself reports each try to reach a daemon that is away.
  const errors = [
    ...beforeLoss,
    ...complaints.filter((one) => !/^Failed to load resource.*\/v1\/(?:live|summaries\?.*)\)$/.test(one)),
  ];
  const violations = Object.entries(report).flatMap(([name, found]) =>
    found.violations.map((one) => `${name}: ${one}`),
  );
  for (const fault of [...violations, ...errors]) note(fault);
  if (directory !== undefined) await writeFile(join(directory, 'axe.json'), `${JSON.stringify(report, null, 2)}\n`);
  await page.context().close();
  await fleet.end();
  return {
    status: status.value,
    figures: {
      realServices: status.value.targets.length,
      firstViewGzippedBytes: first.gzippedBytes,
      firstViewSentBytes: first.sentBytes,
      axeRuns: Object.keys(report).length,
      axeViolations: violations.length,
      staleAfterMs: { silent: silent.afterMs, killed: killed.afterMs },
    },
    claims: [
      claim('the first view, with its graph, is under 200 KB gzipped', first.gzippedBytes < FIRST_VIEW_LIMIT_BYTES),
      claim('trouble stands first, and a wait names its cause and its button', isTroubleFirst && namesTheWait),
      ...overview,
      claim('the list hides the observer', !shown.join().includes('observer')),
      claim('the tab’s title shows the trouble', title.startsWith('1 unhealthy, 1 waiting')),
      claim(
        'axe finds nothing in any view or dialog, in either theme',
        violations.length === 0 && Object.values(report).every(({ passes }) => passes > 10),
      ),
      claim('each view is drawn, with no error on the console and no request to another origin', errors.length === 0),
      claim(
        'a pressed deployment serves version 2, and a pressed rollback version 1',
        pressed.versions.join() === '2,1' && pressed.wasRollback,
      ),
      claim(
        'a silent daemon and a dead one each make the page say "stale since" and "was"',
        silent.saysSo && killed.saysSo,
      ),
      claim('without a reload the page resumes, and clearing the freeze in it ends the wait', resumed),
      claim(
        'a rollout shows what the clients counted; an advance serves version 3, and its revocation version 1',
        steered.met > 0 && steered.versions.join() === '3,1',
      ),
      claim(
        'a stopped agent shows as silence on its machine’s card, its service’s row and its view',
        agent.saysSilence,
      ),
      claim('without a reload the service is healthy again under the same pid', agent.isBack),
    ],
  };
}
