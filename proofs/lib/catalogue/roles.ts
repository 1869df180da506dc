// Only an admin may use the catalogues, and see a generated login.
import type { Tab } from '../page/browser.ts';
import { askAs } from '../page/jobs/people-device.ts';
import { linkOf } from '../page/visit.ts';
import { type Claim, claim } from '../proof.ts';
import { shows, type World } from './world.ts';

/** None of these changes anything when an admin sends it. A call without a body is a GET. */
const CALLS: Readonly<Record<string, object | undefined>> = {
  '/v1/catalogue': undefined,
  '/v1/catalogue/logo?app=team/wiki': undefined,
  '/v1/catalogue/refresh': {},
  '/v1/catalogue/sources': { name: 'absent', origin: null },
  '/v1/projects': { target: 'another', app: 'team/wiki' },
  '/v1/targets/wiki/project': {},
  '/v1/targets/wiki/template': undefined,
  '/v1/targets/wiki/template/login': {},
};
/** What else tells of a service's settings. A viewer may read some of it. */
const READS = ['status', 'history', 'targets/wiki/variables', 'targets/wiki/project/files', 'inspect/wiki'];

async function statusesOf(tab: Tab): Promise<number[]> {
  const statuses: number[] = [];
  for (const [path, body] of Object.entries(CALLS)) statuses.push((await askAs(tab, path, body)).status);
  return statuses;
}

async function isKeptOut(tab: Tab, password: string): Promise<boolean> {
  await tab.page.goto('/services/wiki');
  await shows(tab, 'healthy');
  await tab.settled();
  const hasButton = await tab.page.getByText('Show the generated login').isVisible();
  const answers = await Promise.all(READS.map((path) => askAs(tab, `/v1/${path}`)));
  const isRefused = (await statusesOf(tab)).every((status) => status === 403);
  return isRefused && !hasButton && !answers.some(({ text }) => text.includes(password));
}

export async function tryRoles(world: World, admin: Tab, viewer: Tab, password: string): Promise<Claim[]> {
  const link = await linkOf(world.fleet, world.scope, '--role', 'steward:wiki');
  const developer = await world.newTab(new URL(link).origin);
  await developer.page.goto(link);
  await shows(developer, 'healthy');
  const claims = [
    claim('a viewer gets neither the catalogue’s calls nor the login', await isKeptOut(viewer, password)),
    claim('a developer of the wiki gets neither of them', await isKeptOut(developer, password)),
    claim(
      'an admin gets an answer to each of those calls',
      (await statusesOf(admin)).every((status) => status < 300),
    ),
  ];
  for (const { page } of [viewer, developer]) await page.goto('about:blank');
  return claims;
}

/** Gives the wiki a grant on the machine, and deploys nothing. */
export async function tryWithMachineGrant({ fleet }: World, admin: Tab): Promise<Claim> {
  const granted = await fleet.client.changeProject('wiki', { grants: ['privileged'] });
  if (!granted.ok) throw new Error(granted.refusal.reason);
  const answers = [
    await askAs(admin, '/v1/targets/wiki/template/login', {}),
    await askAs(admin, '/v1/targets/wiki/template', { offer: `sha256:${'0'.repeat(64)}` }),
    await askAs(admin, '/v1/targets/wiki/project', { followTags: '04:00' }),
  ];
  return claim(
    'the page gets neither the login nor updates of an app with a grant on the machine',
    answers.every(({ text }) => text.includes('has access to the server')),
  );
}
