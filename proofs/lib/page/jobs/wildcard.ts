import { DNS_TOKEN, NO_LEGO, useDnsProvider } from '../../../../tests/e2e/lib/dns-provider.ts';
import { certificateOf, sitePorts, visit } from '../../../../tests/e2e/lib/named-sites.ts';
import { startPebble } from '../../../../tests/e2e/lib/pebble.ts';
import { addSite } from '../../../../tests/e2e/lib/static-site.ts';
import type { PageJobs } from './jobs.ts';

const [WILDCARD, NAME] = ['*.apps.localhost', 'shop.apps.localhost'];
const path = '/v1/wildcards';
const login = { name: WILDCARD, provider: 'cloudflare', credentials: { CF_DNS_API_TOKEN: 'x' } };

const requests = [
  { path },
  { path, body: login },
  { path, body: { ...login, provider: 'exec' }, allowed: 'nobody' },
  { path, body: { ...login, credentials: { CF_DNS_API_TOKEN_FILE: 'x' } }, allowed: 'nobody' },
  { path, body: { ...login, credentials: { ...login.credentials, LEGO_PRE_HOOK: 'x' } }, allowed: 'nobody' },
  { path: `${path}/remove`, body: { name: WILDCARD } },
] as const;

export const jobs: PageJobs = async ({ fleet, scope, open, look }) => {
  await fleet.daemon();
  if (NO_LEGO) return { claims: [], requests, skipped: [`wildcard: ${NO_LEGO}`] };
  const ports = sitePorts(fleet);
  const pebble = await startPebble(scope, ports);
  await useDnsProvider(scope, fleet, pebble);
  await addSite(fleet, 'shop', `listen = { port = ${ports.tlsPort} }\nnames = ["${NAME}"]\ntls = { acme = true }`);
  await fleet.up('shop');
  const { page } = await open();
  const region = (name: string) => page.getByRole('region', { name, exact: true });
  const dialog = page.getByRole('dialog');
  const submit = () => dialog.locator('[type=submit]').click();

  await page.goto('/services/shop?tab=domains&wildcard=apps.localhost');
  await dialog.getByLabel('DNS provider').selectOption('Cloudflare');
  await dialog.getByLabel('API token').fill('a-mistyped-token');
  await look('add');
  await submit();
  await region(WILDCARD).getByText('Invalid').waitFor();
  const isHidden = !(await page.content()).includes('a-mistyped-token');
  await look('failed');

  await region(WILDCARD).getByRole('button', { name: 'Change the credentials' }).click();
  await dialog.getByLabel('API token').fill(DNS_TOKEN);
  await submit();
  await region(NAME).getByText(`by ${WILDCARD}`).waitFor();
  await look('issued');
  const { serial } = await visit(fleet, NAME, await pebble.root());
  const isServed = serial === (await certificateOf(fleet, WILDCARD))?.issued?.serial;

  await region(WILDCARD).getByRole('button', { name: 'Remove' }).click();
  await submit();
  await region('Wildcard certificates').getByText('None yet').waitFor();
  const claims = [
    { holds: isHidden, says: 'the page shows the DNS provider’s error without the token' },
    { holds: isServed, says: 'a wildcard certificate from the page serves a name under it' },
  ];
  return { claims, requests };
};
