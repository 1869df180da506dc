import { appendFile, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sitePorts, visit } from '../../../../tests/e2e/lib/named-sites.ts';
import { NO_PEBBLE, startPebble } from '../../../../tests/e2e/lib/pebble.ts';
import { addSite } from '../../../../tests/e2e/lib/static-site.ts';
import type { PageJobs } from './jobs.ts';

const NAME = 'shop.localhost';
const USER = '<img src=x>';

const requests = [
  { path: '/v1/targets/shop/domains', allowed: 'viewers' },
  { path: '/v1/targets/shop/domains', body: { remove: [NAME] } },
  { path: '/v1/targets/ghostlight/domains', body: { add: [NAME] } },
  { path: '/v1/targets/shop/password', body: { login: null } },
  { path: '/v1/targets/shop/allow', body: { allow: null } },
] as const;

export const jobs: PageJobs = async ({ fleet, scope, open, look }) => {
  const { tlsPort, httpPort } = sitePorts(fleet);
  await addSite(fleet, 'shop', `listen = { port = ${httpPort} }`);
  await fleet.daemon();
  if (NO_PEBBLE) return { claims: [], requests, skipped: [`domains: ${NO_PEBBLE}`] };
  const pebble = await startPebble(scope, { tlsPort, httpPort });
  const root = await pebble.root();
  await appendFile(join(fleet.directory, 'fleet.toml'), pebble.fleetTable);
  // A first domain joins this address, and so stays on loopback.
  await addSite(fleet, 'blog', `listen = { port = ${tlsPort} }\nnames = ["blog.localhost"]\ntls = { acme = true }`);
  // Idunn picks no port that a binding names. Other tests use the first ones.
  const reserved = Array.from({ length: 150 }, (_, at) => `# port = ${8_080 + at}\n`);
  await appendFile(join(fleet.directory, 'bindings/blog.toml'), reserved.join(''));
  await fleet.up('shop');
  const { page } = await open();
  const statusOf = async (name: string, login?: string) => (await visit(fleet, name, root, undefined, login)).status;
  const region = (name: string) => page.getByRole('region', { name, exact: true });
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const dialog = page.getByRole('dialog');
  const submit = async (note: string): Promise<void> => {
    await dialog.locator('[type=submit]').click();
    await page.getByRole('status').filter({ hasText: note, hasNotText: 'Applying' }).waitFor();
  };

  await page.goto('/services/shop?tab=domains');
  await click('Add a domain');
  await dialog.getByLabel('Domain', { exact: true }).fill('https://Shop.localhost/');
  await dialog.getByLabel('Also redirect').check();
  await look('add');
  await submit(`Added ${NAME}`);
  for (const name of [NAME, `www.${NAME}`]) await region(name).getByText('Valid until').waitFor();
  const named = [await statusOf(NAME), await statusOf(`www.${NAME}`)].join();

  await click('Set a password');
  await dialog.getByLabel('User name').fill(USER);
  await dialog.getByLabel('Password', { exact: true }).fill('quince jam');
  await submit('Saved the password');
  await region('Login or password').getByText(`${USER} Live`).waitFor();
  const closed = [await statusOf(NAME), await statusOf(NAME, `${USER}:quince jam`)].join();
  await look('list');
  await click('Remove the password');
  await submit('Removed the password');
  const opened = await statusOf(NAME);

  const allow = async (addresses: string, note: string): Promise<number> => {
    await click('Allowed addresses');
    await dialog.getByLabel('IP addresses').fill(addresses);
    await submit(note);
    return statusOf(NAME);
  };
  const limited = [await allow('192.0.2.0/24', 'Only 192.0.2.0/24'), await allow('', 'Every address')].join();

  await region(NAME).getByRole('button', { name: 'Remove' }).click();
  await submit(`Removed ${NAME}`);
  await page.getByText('No domain yet').waitFor();
  const binding = await readFile(join(fleet.directory, 'bindings/shop.toml'), 'utf8');
  const local = await fetch(`http://127.0.0.1:${/host = "127.0.0.1", port = (\d+)/.exec(binding)?.[1]}`);
  const isPrivate = (await local.text()) === 'shop' && (await statusOf(NAME).catch(() => null)) === null;
  const claims = [
    { holds: named === '200,308', says: 'a domain from the page has a certificate, and www redirects to it' },
    { holds: closed === '401,200' && opened === 200, says: 'the page sets and removes a password for visitors' },
    { holds: limited === '403,200', says: 'the page sets and removes a list of allowed addresses' },
    { holds: isPrivate, says: 'without its last domain, a service answers only on loopback' },
  ];
  return { claims, requests };
};
