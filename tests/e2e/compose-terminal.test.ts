import assert from 'node:assert/strict';
import { test } from 'node:test';
import { launchBrowser, NO_CHROMIUM, openTab } from '../../proofs/lib/page/browser.ts';
import { openShell } from '../../proofs/lib/page/shell.ts';
import { linkOf } from '../../proofs/lib/page/visit.ts';
import { ALL_ON_AGENT } from './lib/compose-agent.ts';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { ALL_RUNNING, GUESTBOOK, shown, statesOf } from './lib/guestbook.ts';

const skip = NO_CHROMIUM || (await enterComposeHost());

test('the page opens a terminal in a chosen container, and leaves no process there', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'guestbook', GUESTBOOK);
  await project.firstUp();
  await using browser = await launchBrowser();
  const link = new URL(await linkOf(fleet, t));
  const { page, settled } = await openTab(browser, link.origin);
  await page.goto(link.href);
  await settled();
  await page.goto('/services/guestbook?tab=terminal');
  await page.getByLabel('Container').selectOption('sidecar');
  if (ALL_ON_AGENT) {
    await page.getByRole('button', { name: 'Open terminal' }).click();
    await page.getByText('--allow powers=exec').first().waitFor();
    // For a command, the test's helper follows that remedy as the agent's owner.
    await project.must('exec', 'guestbook', '--', 'true');
  }

  const { run, startJobs } = await openShell(page);
  await run('ps', 'sleep 1d');
  const whenClosed = await startJobs();
  await page.reload();
  await whenClosed();

  await openShell(page);
  const whenExited = await startJobs();
  await run('while rm "$(which sh)"; do :; done; exit 0', 'exit');
  await page.getByText('The shell has exited.').waitFor();
  await whenExited();
  assert.deepEqual([await statesOf(project), await shown(project)], [ALL_RUNNING, 'one: ']);

  await page.getByRole('button', { name: 'Open terminal' }).click();
  await page.getByText('This image has no shell').waitFor();
  assert.match(await project.must('history', 'guestbook'), /terminal in sidecar/);
});
