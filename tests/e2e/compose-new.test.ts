// From a compose repository to its address, in the page.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { NO_SSHD, sshServer } from '@idunn/drivers/testing';
import { launchBrowser, NO_CHROMIUM, openTab } from '../../proofs/lib/page/browser.ts';
import { type AxeReport, inspect, linkOf } from '../../proofs/lib/page/visit.ts';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';

const skip = (await enterComposeHost()) || NO_SSHD || NO_CHROMIUM;

/** The file publishes port 3000, and the app listens on 8000. */
const FILES = {
  'compose.yaml': `services:
  web:
    build: .
    init: true
    ports: ["3000:3000"]
    environment:
      TITLE: \${SHOP_TITLE:?}
      MAIL_HOST: \${SMTP_SERVER}
  cache:
    image: busybox
    init: true
    command: httpd -f -p 6379
    ports: ["6379:6379"]
`,
  Dockerfile: 'FROM busybox\nCOPY start.sh /\nCMD ["/start.sh"]\n',
  'start.sh': `#!/bin/sh
[ -n "$MAIL_HOST" ] || { echo "Error: MAIL_HOST is not set"; exit 1; }
mkdir -p /www && echo "$TITLE $MAIL_HOST" > /www/index.html
exec httpd -f -p 8000 -h /www
`,
};

async function openForm(browser: Parameters<typeof openTab>[0], link: string) {
  const { page } = await openTab(browser, new URL(link).origin);
  page.setDefaultTimeout(60_000);
  await page.goto(link);
  await page.getByRole('navigation').first().waitFor();
  await page.goto('/new');
  return {
    page,
    press: (name: string | RegExp) => page.getByRole('button', { name }).last().click(),
    fill: (label: string, text: string) => page.getByLabel(label, { exact: true }).fill(text),
    address: page.getByRole('region', { name: 'Address' }).getByRole('link', { name: /^http/ }),
  };
}

test('a private compose repository gets its variables, its port and an address', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'shop', {
    ...FILES,
    'compose.yaml': `${FILES['compose.yaml']}    privileged: true\n`,
  });
  const host = await sshServer(t, join(fleet.work, 'sshd'));
  await using browser = await launchBrowser();
  const { page, press, fill, address } = await openForm(browser, await linkOf(fleet, t));
  const report: AxeReport = {};
  const look = (name: string) => inspect(page, name, report, process.env['IDUNN_PAGE_REPORT']);
  try {
    await fill('Repository URL', host.url + project.repository);
    await press('Continue');
    await page.getByLabel('publishes the fingerprint').check();
    await host.authorize(await page.getByText(/^ssh-ed25519 /).innerText());
    await press('Continue');
    await fill('SHOP_TITLE', 'Lamps');
    await press('Continue');
    await page.getByText('How shop will run').waitFor();
    await page.getByText('No value for SMTP_SERVER').waitFor();
    await page.getByLabel('SMTP_SERVER').waitFor();
    await look('review');
    await press('Deploy shop');

    await page.getByText(/^idunn --fleet \S+ up shop --ref \w+ --grant privileged/).waitFor();
    await project.commit(FILES);
    await press('Check again');
    await press(/^Deploy$/);
    await page.locator('.app-error').getByText('MAIL_HOST is not set').waitFor();
    await fill('SMTP_SERVER', 'mail.example');
    assert.equal(await page.getByLabel('MAIL_HOST', { exact: true }).count(), 0);
    await press('Deploy again');

    await page
      .getByText(/does not listen on port 3000, only on 8000/)
      .first()
      .waitFor();
    await press('Stop and correct it');
    await fill('Website', 'web:8000');
    await page.getByText(/last health check.*only on 8000/).waitFor();
    await press('Deploy again');
    const url = await address.innerText();
    await page.getByText('Further ports').click();
    await page.getByText(' up shop --grant port:0.0.0.0:6379').waitFor();
    await look('deployed');
    assert.doesNotMatch(url, /\/\/(?:127|0)\./);
    assert.equal(await (await fetch(url)).text(), 'Lamps mail.example\n');

    await press(/^Close port/);
    await page.getByText('Only programs on the server itself').waitFor();
    await assert.rejects(fetch(url, { headers: { connection: 'close' } }).then(() => fetch(url)));
    assert.equal((await fetch(await project.url())).status, 200);
    await page.goto('/services/shop?tab=backups');
    await page.getByText('from before shop first went live').waitFor();
    await look('backups');
    await page.goto('/services/shop');
    await page.getByRole('link', { name: 'Set up off-site backups' }).waitFor();
  } catch (error) {
    t.diagnostic(await page.locator('main').innerText());
    throw error;
  }
  assert.deepEqual(
    Object.values(report).flatMap(({ violations }) => violations),
    [],
  );
});

test('an image that starts as root goes live under a plain Docker', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  await using browser = await launchBrowser();
  const { page, press, fill, address } = await openForm(browser, await linkOf(fleet, t));
  await page.getByLabel('Docker image').check();
  await fill('Image name', 'busybox');
  await page.getByText('Environment variables').click();
  await fill('Variables', 'WORD=hello');
  await page.getByText('More options').click();
  await fill('Container port', '8000');
  await fill('Volumes', '/www');
  await fill('Start command', `sh -c 'echo $WORD $(id -u) > /www/index.html; exec httpd -f -p 8000 -h /www'`);
  await press('Continue');
  await page.getByText('writes a compose file for it').waitFor();
  await press('Deploy busybox');
  assert.equal(await (await fetch(await address.innerText())).text(), 'hello 0\n');
});
