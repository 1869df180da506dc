import { realpathSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { addAttended } from '../../../../tests/e2e/lib/attended.ts';
import type { Fleet } from '../../../../tests/e2e/lib/fleet.ts';
import { needsGroups } from '../../../../tests/e2e/lib/groups.ts';
import { until } from '../../../../tests/e2e/lib/until.ts';
import { IS_ROOT } from '../../../../tests/e2e/lib/users.ts';
import type { PageJobs } from './jobs.ts';

const MARKUP = '<img src=x id=planted>';
const PAGES = 40;

const server = (version: number): string => `import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
const database = new DatabaseSync(process.argv[2] + '/app.db');
createServer(({ method, url }, response) => {
  try {
    if (method === 'POST') database.exec('INSERT INTO orders (id) VALUES (1)');
    const orders = url === '/orders' ? database.prepare('SELECT total FROM orders').all().length : 0;
    response.end('version ${version}, orders ' + orders);
  } catch (error) {
    console.error(error.stack);
    response.writeHead(500).end();
  }
}).listen(Number(process.argv[3]), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;
const migration = (sql: string): string =>
  `new (await import('node:sqlite')).DatabaseSync(process.argv[2] + '/app.db').exec('${sql}');\n` +
  "console.log('migrated');\n";

async function addShop(fleet: Fleet): Promise<string> {
  const port = Number(new URL(fleet.url).port) + 18;
  const root = join(fleet.work, 'shop');
  await mkdir(root);
  await addAttended(fleet, {
    target: 'shop',
    ...(IS_ROOT && { user: 'irc' }),
    files: { 'server.mjs': server(0), 'release.mjs': migration('CREATE TABLE IF NOT EXISTS orders (id, total)') },
    service:
      'path = "server.mjs"\ninterpreter = "node"\nargs = ["{state-root}", "{endpoint-port}"]\n' +
      'protocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/health"\ninterval_ms = 200',
    recipe:
      '[[state.store]]\nid = "app"\nkind = "sqlite"\npath = "app.db"\n\n' +
      '[release_command]\npath = "release.mjs"\ninterpreter = "node"\nargs = ["{state-root}"]\n',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `[state]\nroot = "${root}"\ntransition = "migrate"\n\n[rehearsal]\nreplay = "stop"\n`,
  });
  return `http://127.0.0.1:${port}`;
}

/** Follows a broken release, reads it again after a restart of the daemon, and goes back in both ways. */
export const jobs: PageJobs = async ({ fleet, open, look }) => {
  const requests = [{ path: '/v1/history?brief=true&subject=shop', allowed: 'viewers' }] as const;
  const daemon = await fleet.daemon();
  if (needsGroups) return { claims: [], requests, skipped: [`the timeline: ${needsGroups}`] };
  const url = await addShop(fleet);
  const orders = async (method = 'GET'): Promise<string> => (await fetch(`${url}/orders`, { method })).text();
  const idunn = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    if (code !== 0) throw new Error(`idunn ${words.join(' ')} ended with ${code}: ${out}${err}`);
    return out;
  };
  await fleet.commit({ 'shop/server.mjs': server(1) }, 'List the orders');
  await idunn('up', 'shop');
  await orders('POST');
  await idunn('backup', 'shop');
  for (let page = 1; page < PAGES; page += 1) await fetch(`${url}/${'a'.repeat(page % 7)}${'b'.repeat(page / 7)}`);
  await orders();
  await until(
    () => idunn('logs', 'shop', '--access'),
    (log) => /GET.*\/orders/.test(log),
  );
  await fleet.commit({ 'shop/server.mjs': server(2) }, 'Add coupons to the checkout');
  // Visitors keep coming, so that some wait for the switch.
  await Promise.all([idunn('up', 'shop'), until(orders, (text) => text.startsWith('version 2'))]);
  await orders('POST');

  const first = await open();
  await first.page.goto('/services/shop');
  const rename = migration('ALTER TABLE orders RENAME total TO total_cents');
  await fleet.commit({ 'shop/release.mjs': rename }, 'Store totals in cents');
  await fleet.idunn('up', 'shop');
  await first.page.getByText('Visitors were not affected').waitFor();
  const live = await first.page.locator('.step-head strong').allTextContents();
  await first.page.goto('about:blank');
  process.kill(daemon, 'SIGKILL');
  await until(
    () => fleet.client.version(),
    ({ ok }) => !ok,
  );
  await fleet.daemon();

  const tab = await open();
  const { page } = tab;
  const entryOf = (text: string) => page.locator('.entry').filter({ hasText: text }).last();
  await page.goto('/services/shop?tab=history');
  const error = await page.locator('.deployment > :first-child > :first-child').innerText();
  const kept = await page.locator('.step-head strong').allTextContents();
  await look('stopped', tab);
  await page.getByText(`1 of ${PAGES} recent requests`).waitFor();
  await page.locator('summary', { hasText: 'real requests' }).click();
  await page.getByRole('log').getByText(`the new version for ${PAGES}`).waitFor();
  const checked = await entryOf('Add coupons').locator('.entry-detail').innerText();

  await idunn('env', 'set', 'shop', 'CURRENCY=EUR');
  await entryOf('Applied the settings').getByText('build not run').waitFor();
  await page.getByRole('link', { name: 'Overview' }).click();
  await page.locator('.last-failure .app-error').waitFor();
  const wentLive = await page.locator('.service-name time').getAttribute('datetime');
  const deployedAt = await entryOf('Add coupons').locator('time').getAttribute('datetime');
  await look('failure-kept', tab);
  await page.getByRole('link', { name: 'Timeline' }).click();

  await fleet.commit({ 'shop/release.mjs': `console.error('Error: ${MARKUP}'); process.exit(1);` }, MARKUP);
  await fleet.idunn('up', 'shop', '--reason', MARKUP);
  await page.locator('.app-error', { hasText: MARKUP }).waitFor();
  const planted = await page.locator('#planted').count();

  await entryOf('List the orders').getByRole('button', { name: 'Deployed' }).click();
  await page.locator('summary', { hasText: 'migrate passed' }).click();
  await page.getByLabel('Output of migrate').getByText('migrated').waitFor();
  const back = page.getByRole('button', { name: 'Go back to this code and data' });
  await back.scrollIntoViewIfNeeded();
  await look('ways-back', tab);
  await back.click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Type shop to confirm').fill('shop');
  await dialog.getByRole('button', { name: 'Restore', exact: true }).click();
  await page.getByText(/The data is restored, and \w+ is live/).waitFor();
  const afterData = await orders();
  await entryOf('Applied the settings').getByRole('button', { name: 'Applied' }).click();
  await entryOf('Applied the settings').getByRole('button', { name: 'Go back to this code and data' }).click();
  const undoneBy = await dialog.locator('.command code').innerText();
  await dialog.getByRole('button', { name: 'Close' }).click();
  const lingers = await page.getByText('To undo this').count();

  await orders('POST');
  // The freeze keeps the rollback running until the page has shown it.
  await idunn('freeze', 'engage', 'shop', '--reason', 'Stocktaking');
  await entryOf('Add coupons').getByRole('button', { name: 'Deployed' }).click();
  await page.getByRole('button', { name: 'Go back to this code', exact: true }).click();
  await dialog.getByText('The variables go back too').waitFor();
  const reverted = await dialog.getByRole('row', { name: /CURRENCY/ }).innerText();
  await look('rollback', tab);
  await dialog.getByRole('button', { name: 'Roll back', exact: true }).click();
  await entryOf('Rolling back')
    .getByText(/^Waiting for.*freeze/)
    .waitFor();
  await look('running', tab);
  await idunn('freeze', 'clear', 'shop');
  await entryOf('Rolled back to').getByText('switch passed').waitFor();
  const afterCode = await orders();
  await page.locator('summary', { hasText: 'More' }).click();
  await page.getByRole('button', { name: 'Stop', exact: true }).click();
  await dialog.getByRole('button', { name: 'Stop', exact: true }).click();
  const start = page.getByRole('button', { name: 'Start', exact: true });
  await start.waitFor();
  await page.getByRole('button', { name: 'Deploy', exact: true }).click();
  const warning = await dialog.getByText(/^This commit failed/).innerText();
  await look('failed-before', tab);
  await dialog.getByRole('button', { name: 'Close' }).click();
  await start.click();
  await dialog.getByRole('button', { name: 'Start', exact: true }).click();
  await page.getByRole('button', { name: 'Restart', exact: true }).waitFor();
  const afterStart = await orders();
  await page.goto('/activity');
  await entryOf('Restored a backup').waitFor();
  const all = await page.getByRole('region', { name: 'Timeline' }).innerText();
  await look('activity', tab);
  await page.getByText('Details', { exact: true }).click();
  await page.getByText('and all hold').waitFor();

  const steps = 'build passed,rehearsal passed,real requests failed,switch not run';
  const claims = [
    {
      holds: [live, kept].every((names) => names.join().endsWith(steps)),
      says: `a deployment shows its steps, also after a restart of the daemon: ${kept.join(', ')}`,
    },
    { holds: error === 'Error: no such column: total', says: `the app's own error comes first: ${error}` },
    {
      holds: checked.toLowerCase().includes(`rehearsed with ${PAGES} real requests`),
      says: `an entry says what was checked: ${checked}`,
    },
    { holds: afterCode === 'version 2, orders 2', says: `going back to code keeps the data: ${afterCode}` },
    { holds: /^CURRENCY\s+EUR\s+not set$/.test(reverted), says: 'a rollback names the variables that go back' },
    { holds: afterStart === afterCode, says: `Start brings back what was taken down: ${afterStart}` },
    { holds: warning.endsWith(MARKUP), says: 'Deploy warns of a commit that failed before' },
    { holds: lingers === 0, says: 'the advice to undo a restore goes with the next change' },
    { holds: undoneBy.includes('_replaced'), says: 'the way forward again takes that version’s own data' },
    { holds: afterData === 'version 1, orders 1', says: `going back to code and data returns both: ${afterData}` },
    { holds: wentLive === deployedAt, says: 'a change of settings keeps the time at which the commit went live' },
    { holds: planted === 0, says: 'subjects, reasons and errors stay text' },
    { holds: !/observer|admitted|transaction/.test(all), says: 'the activity shows no machinery' },
  ];
  return { claims, requests };
};
