// Single sign-on from the real page and the real command, against a real provider.

import assert from 'node:assert/strict';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { people, ssoSettings } from '@idunn/schemas';
import type { Page } from 'playwright-core';
import { axe, launchBrowser, NO_CHROMIUM } from '../../proofs/lib/page/browser.ts';
import { makeFleet, runIdunn } from './lib/fleet.ts';
import { addSite, sitePorts } from './lib/named-sites.ts';
import { startProvider } from './lib/oidc-provider.ts';
import { NO_PEBBLE, startPebble } from './lib/pebble.ts';
import { until } from './lib/until.ts';

const DOMAIN = 'idunn.example.localhost';

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).last().click();
const shows = (page: Page, text: string | RegExp) => page.getByText(text).first().waitFor();
const loggedIn = (page: Page, name: string) => page.getByRole('button', { name: `Account of ${name}` }).waitFor();
const statusIn = (page: Page): Promise<number> => page.evaluate('fetch("/").then(({ status }) => status)');

test('single sign-on', { skip: NO_CHROMIUM || NO_PEBBLE }, async (t) => {
  const fleet = await makeFleet(t);
  await appendFile(join(fleet.directory, 'fleet.toml'), (await startPebble(t, sitePorts(fleet))).fleetTable);
  await addSite(fleet, 'shop', ['shop.example.localhost'], true);
  const daemon = await fleet.daemon();
  const idunn = async (line: string, expected = 0, input?: string): Promise<string> => {
    const { code, out, err } = await runIdunn(fleet, line.split(' '), input);
    assert.equal(code, expected, out + err);
    return (expected === 0 ? out : out + err).trim();
  };
  await idunn(`dashboard domain ${DOMAIN}`);
  const dashboard = `https://${DOMAIN}:${sitePorts(fleet).tlsPort}`;
  const accounts = { ada: { groups: ['ops'] }, bo: { groups: ['web'] }, cy: {}, eve: { groups: ['choir'] } };
  const provider = await startProvider({ dashboard, accounts });
  t.after(provider.close);

  await using browser = await launchBrowser();
  async function visit(url: string): Promise<Page> {
    const page = await (await browser.newContext({ baseURL: dashboard, ignoreHTTPSErrors: true })).newPage();
    await page.goto(url);
    return page;
  }
  async function logIn(page: Page, user: string, verb = 'Log in'): Promise<Page> {
    await press(page, `${verb} with single sign-on`);
    await provider.logIn(page, user);
    return page;
  }
  const isAccessible = async (page: Page) => assert.deepEqual((await axe(page)).violations, []);

  await t.test('an admin sets it up in the page', async () => {
    const page = await visit(await idunn('open --print'));
    await page.getByRole('link', { name: 'People' }).click();
    await press(page, 'Set up single sign-on');
    await shows(page, `${dashboard}/login/callback`);
    await page.getByLabel('Issuer URL').fill(` ${provider.issuer}/ `);
    await page.getByLabel('Client ID').fill(provider.clientId);
    await page.getByLabel('Client secret').fill('mistyped');
    await page.getByLabel('Whom to ask').fill('ops@example.org');
    for (const [at, [group, role]] of Object.entries({ ops: 'admin', web: 'developer' }).entries()) {
      await press(page, 'Add a group');
      await page.getByLabel(`Group ${at + 1}`, { exact: true }).fill(group);
      await page.getByLabel(`Role of group ${at + 1}`).selectOption(role);
    }
    await page.getByRole('checkbox', { name: 'shop' }).check();
    await press(page, 'Save');
    await shows(page, 'The check of the client failed');
    await isAccessible(page);
    await page.getByLabel('Client secret').fill(provider.clientSecret);
    await press(page, 'Save');
    await shows(page, 'web: developer of shop');
    await page.close();
  });

  await t.test('a login ends where it began, and without a role it says whom to ask', async () => {
    const page = await logIn(await visit(`${dashboard}//services/shop`), 'eve');
    await shows(page, 'You have no access yet');
    await shows(page, 'Ask ops@example.org for access.');
    assert.equal(page.url(), `${dashboard}//services/shop`);
    await isAccessible(page);
    await page.goto('/services/shop?tab=timeline');
    await loggedIn(await logIn(page, 'bo'), 'bo');
    assert.equal(page.url(), `${dashboard}/services/shop?tab=timeline`);
    await page.goto('/people');
    await shows(page, 'Your role does not allow this.');

    await idunn('people remove bo');
    await page.reload();
    await shows(await logIn(page, 'bo'), 'An admin has removed the account bo');
    assert.match(await idunn('people list'), /bo is blocked/);
    await page.close();
  });

  const admin = await visit('/people');
  await t.test('an invitation is accepted through the provider, and an admin allows a removed person', async () => {
    const guest = await logIn(await visit(await idunn('people invite Guest')), 'cy', 'Accept');
    await loggedIn(guest, 'Guest');
    assert.equal(guest.url(), `${dashboard}/`);
    await guest.close();
    await press(await logIn(admin, 'ada'), 'Allow again');
    await press(admin, 'Allow');
    await admin.getByText('bo (removed)').waitFor({ state: 'detached' });
    await isAccessible(admin);
    const listed = people.parse(JSON.parse(await idunn('people list --json'))).people;
    assert.deepEqual(
      listed.map(({ name, role, sso }) => `${name} ${role} ${sso}`),
      ['ada admin groups', 'Guest viewer invitation'],
    );
  });

  await t.test('the daemon starts while the provider is silent, and a passkey and idunn open work', async () => {
    provider.faults.set('*', 'silent');
    process.kill(daemon, 'SIGKILL');
    await fleet.daemon();
    const page = await until(() => visit('/').catch(() => null), Boolean);
    assert.ok(page);
    await press(page, 'Log in with single sign-on');
    await shows(page, 'did not answer within 10 seconds');
    const tools = await page.context().newCDPSession(page);
    await tools.send('WebAuthn.enable');
    const abilities = { hasResidentKey: true, hasUserVerification: true, isUserVerified: true };
    await tools.send('WebAuthn.addVirtualAuthenticator', {
      options: { protocol: 'ctap2', transport: 'internal', ...abilities },
    });
    await page.goto(await idunn('people invite spare --role admin'));
    await press(page, 'Create a passkey');
    await loggedIn(page, 'spare');
    await page.goto(await idunn('open --print --for owner'));
    await loggedIn(page, 'owner');
    await page.close();
    provider.faults.clear();
  });

  let visitor: Page;
  await t.test('a visitor returns to a website after single sign-on, and is out when the session ends', async () => {
    const site = `https://shop.example.localhost:${sitePorts(fleet).tlsPort}`;
    await idunn('up shop');
    await idunn('domain login shop');
    const wanted = `${site}/orders?page=2#link-3`;
    async function enter(): Promise<Page> {
      const page = await logIn(await visit(wanted), 'bo');
      await page.waitForURL(wanted);
      assert.equal(await page.locator('pre').innerText(), 'shop');
      return page;
    }

    const first = await enter();
    accounts.bo.groups = ['choir'];
    await shows(await logIn(await visit(site), 'bo'), 'You have no access yet');
    await until(
      () => statusIn(first),
      (status) => status === 401,
    );
    await first.close();

    accounts.bo.groups = ['web'];
    const second = await enter();
    await idunn('dashboard sso --group ops=admin --group web=viewer:ghostlight');
    assert.equal(await statusIn(second), 401);
    await second.reload();
    await shows(await logIn(second, 'bo'), 'only the websites of the services that you were invited to');
    await second.close();

    await idunn('dashboard sso --group ops=admin --group web=developer:shop');
    visitor = await enter();
  });

  await t.test('the command shows, removes and sets it, and never prints the secret', async () => {
    assert.match(await idunn('dashboard sso'), /web +developer +shop/);
    assert.match(await idunn('dashboard sso --group web=developer:nope', 3), /has no service nope/);
    assert.match(await idunn('dashboard sso --group ops=admin,web=viewer', 2), /Repeat --group/);
    assert.match(await idunn('dashboard sso off', 2), /use --remove/);
    assert.match(await idunn('dashboard sso --client-id idunn', 3, '\n'), /The client secret is empty/);
    assert.match(await idunn('domain login shop --open /api/*/hook', 2), /without a query or a pattern/);
    assert.match(await idunn('password remove shop --no-restart'), /Its login stays/);
    await idunn('dashboard sso --group ops=admin --group web=developer:shop --group qa=viewer');
    const shorter = await idunn('dashboard sso --group ops=admin --group web=developer:shop');
    assert.match(shorter, /No longer on the list: qa=viewer\./);
    assert.equal(await statusIn(visitor), 200);
    await idunn('dashboard sso --remove');
    assert.equal(await statusIn(visitor), 401);
    await admin.getByRole('button', { name: 'Log in with a passkey' }).waitFor();
    const line = `dashboard sso ${provider.issuer} --client-id ${provider.clientId} --group cn=ops,dc=org=admin --json`;
    const shown = await idunn(line, 0, `${provider.clientSecret}\r\n`);
    assert.equal(ssoSettings.parse(JSON.parse(shown)).provider?.groups[0]?.group, 'cn=ops,dc=org');
    assert.ok(!(shown + (await idunn('history --json'))).includes(provider.clientSecret));
    assert.doesNotMatch(await idunn('secret list'), /_dashboard/);
    accounts.ada.groups = ['cn=ops,dc=org'];
    await admin.reload();
    await loggedIn(await logIn(admin, 'ada'), 'ada');
  });
});
