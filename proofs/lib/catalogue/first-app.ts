// From an empty dashboard to a running app behind single sign-on.
import { until } from '../../../tests/e2e/lib/until.ts';
import type { Tab } from '../page/browser.ts';
import { linkOf } from '../page/visit.ts';
import type { Effort } from './effort.ts';
import { DASHBOARD, domainOf, press, SLOW, shows, type, type World } from './world.ts';

export const WIKI = `https://${domainOf('wiki')}`;

/** The server's owner comes by the link of `idunn open`, and lets the team in. */
export async function letTeamIn(world: World, effort: Effort): Promise<void> {
  const { fleet, scope, provider } = world;
  const link = await linkOf(fleet, scope);
  const owner = await world.newTab(new URL(link).origin);
  await effort.watchTab(owner);
  await owner.page.goto(link);
  await shows(owner, 'No service yet');
  await owner.page.getByRole('link', { name: 'People' }).click();
  await press(owner, 'Set the dashboard’s domain');
  await type(owner, 'Domain', new URL(DASHBOARD).host);
  await press(owner, 'Set');
  await shows(owner, 'Nobody is invited yet');

  await press(owner, 'Set up single sign-on');
  await type(owner, 'Issuer URL', provider.issuer);
  await type(owner, 'Client ID', provider.clientId);
  await type(owner, 'Client secret', provider.clientSecret);
  const roles = Object.entries({ admins: 'admin', staff: 'viewer' });
  for (const [at, [group, role]] of roles.entries()) {
    await press(owner, 'Add a group');
    await type(owner, `Group ${at + 1}`, group);
    await owner.page.getByLabel(`Role of group ${at + 1}`).selectOption(role);
  }
  await owner.page.getByLabel('All services').last().check();
  await world.look(owner, 'sso-form');
  await press(owner, 'Save');
  await owner.page.getByRole('dialog').waitFor({ state: 'hidden' });
  await shows(owner, provider.issuer);
  await world.look(owner, 'sso');
  await owner.page.close();
}

/** Opens an address that needs a login, and logs in at the provider. */
export async function signOn(world: World, tab: Tab, name: string, url: string): Promise<void> {
  await tab.page.goto(url);
  await shows(tab, 'Log in with single sign-on');
  await world.look(tab, `login-${new URL(url).host.split('.')[0]}`);
  await press(tab, 'Log in with single sign-on');
  await world.provider.logIn(tab.page, name);
}

export async function addCatalogue(world: World, admin: Tab, apps: number): Promise<void> {
  await admin.page.getByRole('link', { name: 'Pick an app' }).click();
  await shows(admin, 'There are no apps');
  await press(admin, 'Catalogues');
  await type(admin, 'Name', 'team');
  await type(admin, 'Repository URL', world.catalogue);
  await world.look(admin, 'add');
  await press(admin, 'Add the catalogue');
  await shows(admin, `${apps} apps`);
}

/** In an app's form, gives it a domain and a login, and deploys it. */
export async function deployBehindLogin(admin: Tab, name: string): Promise<void> {
  await type(admin, 'Domain', domainOf(name));
  await admin.page.getByLabel('Require a login').check();
  await press(admin, `Deploy ${name}`);
  const heading = admin.page.getByRole('heading', { name: /is deployed|did not go live|is added/ });
  const failure = admin.page.getByRole('alert');
  await heading.or(failure).first().waitFor(SLOW);
  if ((await heading.filter({ hasText: 'is deployed' }).count()) === 0)
    throw new Error(`${name} did not go live: ${await admin.page.locator('main').innerText()}`);
}

/** Begins at the list of all apps. Returns the clicks up to the running app, and the login that the page then shows. */
export async function installWiki(world: World, admin: Tab, effort: Effort) {
  const { page } = admin;
  const before = effort.soFar.clicks;
  await type(admin, 'Search apps', 'writes together');
  await page.getByRole('status').getByText('1 app', { exact: true }).waitFor();
  await world.look(admin, 'search');
  await page.getByRole('link', { name: /^Wiki/ }).click();
  await page.getByLabel('Update it daily').check();
  await shows(admin, 'How wiki will run');
  await world.look(admin, 'form');
  await deployBehindLogin(admin, 'wiki');
  await page.getByRole('link', { name: WIKI }).first().waitFor();
  const clicks = effort.soFar.clicks - before;
  await press(admin, 'Show the generated login');
  const valueOf = (name: string) => page.locator('.generated-login .field', { hasText: name }).locator('code');
  const login = `${await valueOf('ADMIN_USER').innerText()}:${await valueOf('ADMIN_PASSWORD').innerText()}`;
  await world.look(admin, 'running');
  await untilCertified(world, 'wiki');
  return { clicks, login };
}

export const untilCertified = (world: World, service: string) =>
  until(() => world.visit(service, '/').catch(() => null), Boolean, { againMs: 250 });
