import assert from 'node:assert/strict';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { launchBrowser, NO_CHROMIUM } from '../../proofs/lib/page/browser.ts';
import { askAs, openDevice } from '../../proofs/lib/page/jobs/people-device.ts';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { sitePorts, visit } from './lib/named-sites.ts';
import { NO_PEBBLE, startPebble } from './lib/pebble.ts';
import { NODE } from './lib/routed-agent.ts';
import { until } from './lib/until.ts';

/** The two are different sites to a browser, so its rules for cookies apply in full. */
const [ADMIN, PAGE] = ['admin.example.localhost', 'idunn.other.localhost'];
const app = (version: string): string => `require('node:http').createServer(({ url, headers }, answer) =>
  answer.end(['${version}', url, headers['idunn-user'], headers.cookie].join('|')),
).listen(Number(process.argv[2]), '127.0.0.1');\n`;

test('a login in front of a website, in a browser', { skip: NO_CHROMIUM || NO_PEBBLE }, async (t) => {
  const fleet = await makeFleet(t);
  const { tlsPort, httpPort } = sitePorts(fleet);
  const pebble = await startPebble(t, { tlsPort, httpPort });
  const [root, site, dashboard] = [await pebble.root(), `https://${ADMIN}:${tlsPort}`, `https://${PAGE}:${tlsPort}`];
  await appendFile(join(fleet.directory, 'fleet.toml'), pebble.fleetTable);
  await addAttended(fleet, {
    target: 'admin',
    files: { 'main.cjs': app('one') },
    service: 'path = "main.cjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"\ntimeout_ms = 5_000\nfreshness_ms = 30_000',
    interpreter: { name: 'node', path: NODE },
    port: tlsPort,
    route: `names = ["${ADMIN}"]\nredirect = { port = ${httpPort} }`,
    binding: '\n[route.tls]\nacme = true\n',
  });
  const daemon = await fleet.daemon();
  const exits = async (expected: number, line: string): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...line.split(' '));
    assert.equal(code, expected, out + err);
    return out + err;
  };
  await exits(0, 'up admin');
  assert.match(await exits(3, 'domain login admin'), /has no domain[^]*idunn dashboard domain NAME/);
  await exits(0, `dashboard domain ${PAGE}`);

  await using browser = await launchBrowser();
  async function invite(words: string) {
    const link = /https:\S+/.exec(await exits(0, `people invite ${words}`))?.[0] ?? '';
    const tab = await openDevice({ browser, scope: { after: () => undefined } } as never, link);
    await tab.page.goto(link);
    await tab.page.getByRole('button', { name: 'Create a passkey' }).click();
    await tab.page.getByRole('button', { name: /^Account/ }).waitFor();
    return tab;
  }
  async function opened(page: Page, path = '/'): Promise<string> {
    await page.goto(site + path, { waitUntil: 'commit' });
    return page.locator('pre').innerText();
  }
  const [ada, bo] = [await invite('Ada --role admin'), await invite('Zoë --service admin')];

  await t.test('the page turns it on, and a person comes back to the page that they wanted', async () => {
    await ada.page.goto('/services/admin?tab=domains');
    await ada.page.getByRole('button', { name: 'Require a login' }).click();
    const dialog = ada.page.getByRole('dialog');
    await dialog.getByLabel('Open paths').fill('/hooks/*');
    await dialog.getByRole('button', { name: 'Require a login' }).click();
    await ada.page.getByText('Required, except for /hooks Live').waitFor();
    assert.equal((await visit(fleet, ADMIN, root)).status, 401);
    assert.equal(await opened(ada.page, '/hooks/git'), 'one|/hooks/git||');

    await askAs(bo, '/v1/session/end', {});
    await bo.page.goto(`${site}/orders?page=2#last`);
    await bo.page.getByRole('button', { name: 'Log in with a passkey' }).click();
    assert.equal(await bo.page.locator('pre').innerText(), 'one|/orders?page=2|Zo%C3%AB|');
    assert.equal(bo.page.url(), `${site}/orders?page=2#last`);
    assert.equal(await opened(ada.page), 'one|/|Ada|');
  });

  await t.test('the dashboard returns nobody to another address', async () => {
    const query = { service: 'admin', origin: 'https://elsewhere.localhost', state: 'a'.repeat(43), path: '/' };
    await ada.page.goto(`${dashboard}/visit?${new URLSearchParams(query).toString()}`);
    await ada.page.getByText('does not know https://elsewhere.localhost').waitFor();
  });

  await t.test('a rollback keeps it, and it works while the daemon is down', async () => {
    await exits(0, 'domain login admin --off');
    await fleet.commit({ 'admin/main.cjs': app('two') });
    await exits(0, 'up admin');
    assert.match(await exits(0, 'domain login admin --open /push'), /Everybody can reach \/push and/);
    await exits(0, 'rollback admin');
    assert.match(await exits(0, 'domain list admin'), /The login is live\. Open paths: \/push/);
    process.kill(daemon, 'SIGKILL');
    assert.equal(await opened(bo.page), 'one|/|Zo%C3%AB|');
    assert.equal((await visit(fleet, ADMIN, root)).status, 401);
    await fleet.daemon();
    await until(
      () => visit(fleet, PAGE, root, new URL(dashboard).host).catch(() => null),
      (answer) => answer?.status === 200,
    );
  });

  await t.test('a person who loses the service is out, and is told', async () => {
    await exits(0, 'people change Zoë --service ghostlight');
    assert.equal(await bo.page.evaluate('fetch("/").then(({ status }) => status)'), 401);
    await bo.page.goto(site);
    await bo.page.getByRole('button', { name: 'Log in with a passkey' }).click();
    await bo.page.getByText('only the websites of the services that you were invited to').waitFor();

    assert.equal(await opened(ada.page), 'one|/|Ada|');
    await exits(0, 'people remove Ada');
    assert.equal(await ada.page.evaluate('fetch("/").then(({ status }) => status)'), 401);
  });

  await t.test('no log has a token, and without a dashboard the website stays closed', async () => {
    const logs = [await exits(0, 'logs admin --access'), await readFile(join(fleet.work, 'logs/daemon.log'), 'utf8')];
    assert.match(logs.join(), /\.idunn\/login/);
    assert.doesNotMatch(logs.join(), /ticket=|idunn-visit/);
    await exits(0, 'dashboard domain --remove');
    assert.match((await visit(fleet, ADMIN, root)).body, /route-login-unavailable/);
    assert.match((await fleet.idunn('doctor')).out, /Nobody can log in to admin/);
    const file = join(fleet.directory, 'bindings/admin.toml');
    await writeFile(file, `${await readFile(file, 'utf8')}\n[region]\n`);
    assert.match(await exits(3, 'up admin'), /idunn password set/);
  });
});
