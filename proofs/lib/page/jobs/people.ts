import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ALL_KINDS, PERSON_KIND, type PersonRecord, RECORDS } from '@idunn/daemon/testing';
import { openRecordStore, systemClock } from '@idunn/kernel';
import type { Fleet } from '../../../../tests/e2e/lib/fleet.ts';
import { addSite, sitePorts } from '../../../../tests/e2e/lib/named-sites.ts';
import { NO_PEBBLE, startPebble } from '../../../../tests/e2e/lib/pebble.ts';
import { until } from '../../../../tests/e2e/lib/until.ts';
import { claim } from '../../proof.ts';
import type { Tab } from '../browser.ts';
import type { PageJobs } from './jobs.ts';
import { askAs, openDevice, tryEveryRoute } from './people-device.ts';

/** Chromium resolves this name to loopback by itself. */
const DOMAIN = 'idunn.example.localhost';
const NAME = 'Bø Lind';

const REQUESTS = [
  { path: '/v1/people' },
  { path: '/v1/people', body: { name: 'x', role: 'admin', services: null } },
  { path: '/v1/people/role', body: { name: 'late', role: 'admin', services: null } },
  { path: '/v1/people/link', body: { name: 'late' } },
  { path: '/v1/people/remove', body: { name: 'late' } },
  { path: '/v1/page/domain', body: { name: null }, allowed: 'nobody' },
  { path: '/v1/page/domain', body: { name: DOMAIN, listen: { host: '127.0.0.1', port: 1 } }, allowed: 'nobody' },
  { path: '/v1/page/domain', body: { name: DOMAIN } },
  { path: '/v1/page/domain' },
  { path: '/v1/people/allow', body: { name: 'late' } },
  { path: '/v1/page/sso' },
  { path: '/v1/page/sso', body: {} },
  { path: '/v1/page/sso/remove', body: {} },
] as const;

const press = ({ page }: Tab, name: string) => page.getByRole('button', { name, exact: true }).last().click();
const shows = ({ page }: Tab, text: string | RegExp) => page.getByText(text).first().waitFor();
const linkIn = ({ page }: Tab) => page.locator('.invitation code').innerText();
const loggedIn = ({ page }: Tab) => page.getByRole('button', { name: `Account of ${NAME}` }).waitFor();

/** Moves the end of every invitation into the past, once the killed daemon has let go of its records. */
async function expireInvitations({ work }: Fleet): Promise<void> {
  const options = { file: join(work, 'state', RECORDS), kinds: ALL_KINDS, clock: systemClock() };
  const store = await until(() => openRecordStore(options).catch(() => null), Boolean);
  for (const { key, value } of (await store?.list(PERSON_KIND.space, PERSON_KIND.kind)) ?? []) {
    const { invitation } = value as PersonRecord;
    const next = { ...value, invitation: invitation && { ...invitation, expiresAtMs: 1 } };
    await store?.commit({ mutations: [{ key, expect: 'any', next }], history: [] });
  }
  await store?.close();
}

/** Each step waits for its effect, and fails the proof if that never comes. */
export const jobs: PageJobs = async (context) => {
  const { fleet, scope, open, look } = context;
  if (NO_PEBBLE)
    return fleet.daemon().then(() => ({ claims: [], requests: REQUESTS, skipped: [`people: ${NO_PEBBLE}`] }));
  const idunn = async (...words: readonly string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    if (code !== 0) throw new Error(`idunn ${words.join(' ')}: ${out}${err}`);
    return out.trim();
  };
  await appendFile(join(fleet.directory, 'fleet.toml'), (await startPebble(scope, sitePorts(fleet))).fleetTable);
  await addSite(fleet, 'shop', ['shop.example.localhost'], true);
  const daemon = await fleet.daemon();
  const [admin, other] = await Promise.all([open(), fleet.up('ghostlight'), idunn('up', 'shop')]);
  await admin.page.goto('/people');
  await shows(admin, 'First give the dashboard a domain');
  await look('no-domain');
  await press(admin, 'Set the dashboard’s domain');
  await admin.page.getByLabel('Domain', { exact: true }).fill(DOMAIN);
  await look('set-domain');
  await press(admin, 'Set');
  await shows(admin, 'Nobody is invited yet');
  const late = await idunn('people', 'invite', 'late');

  await press(admin, 'Invite a person');
  await admin.page.getByLabel('Name', { exact: true }).fill(` ${NAME} `);
  await admin.page.getByRole('checkbox', { name: 'shop' }).check();
  await look('invite');
  await press(admin, 'Make the link');
  const link = await linkIn(admin);
  await admin.settled();
  await look('list');

  const [laptop, phone] = [await openDevice(context, link), await openDevice(context, link)];
  await laptop.page.goto(link);
  await shows(laptop, 'developer of shop');
  await look('welcome', laptop);
  await press(laptop, 'Create a passkey');
  await loggedIn(laptop);
  await phone.page.goto(link);
  await shows(phone, 'This invitation was used already');
  await press(laptop, `Account of ${NAME}`);
  await press(laptop, 'Log out');
  await shows(laptop, 'Log in with a passkey');
  await look('login', laptop);
  const sent = laptop.page.waitForRequest('**/v1/session/passkey');
  await press(laptop, 'Log in with a passkey');
  await loggedIn(laptop);
  const replayed = await askAs(phone, '/v1/session/passkey', (await sent).postDataJSON() as object);

  laptop.complaints.length = 0;
  const tabs = ['overview', 'timeline', 'log', 'variables', 'backups', 'domains', 'details'];
  for (const path of [...tabs.map((tab) => `/services/shop?tab=${tab}`), '/activity', '/incidents', '/']) {
    await laptop.page.goto(path);
    await laptop.settled();
  }
  const refusedViews = laptop.complaints.filter((text) => text.includes('status of 403'));
  const leaks = await tryEveryRoute(laptop, fleet, other.outcome.transaction ?? '');
  await askAs(laptop, '/v1/stops', { kind: 'freeze', target: 'shop', state: 'engaged', since: null, reason: 'x' });
  await press(laptop, `Account of ${NAME}`);
  await press(laptop, 'Add another device');
  await phone.page.goto(await linkIn(laptop));
  await look('account', laptop);
  await press(phone, 'Create a passkey');
  await loggedIn(phone);

  await admin.page.goto('about:blank');
  process.kill(daemon, 'SIGKILL');
  await expireInvitations(fleet);
  await fleet.daemon();
  await until(
    () => askAs(laptop, '/v1/session'),
    ({ status }) => status === 200,
  );
  const cookies = await laptop.page.context().cookies();
  await phone.page.goto(late);
  await shows(phone, 'has expired');

  await laptop.page.reload();
  await laptop.settled();
  await admin.page.goto('/people');
  await admin.page.getByRole('region', { name: NAME }).getByRole('button', { name: 'Remove' }).click();
  await press(admin, 'Remove');
  // Nothing reloads this tab.
  await press(laptop, 'Log in with a passkey');
  await shows(laptop, 'The passkey was not accepted');
  const afterRemoval = await askAs(phone, '/v1/status');
  const history = await idunn('history', 'shop', '--json');
  const invitation = await idunn('people', 'invite', 'ada', '--role', 'admin');
  const ada = await openDevice(context, invitation);
  await ada.page.goto(invitation);
  await press(ada, 'Create a passkey');
  await ada.page.getByRole('button', { name: 'Account of ada' }).waitFor();
  const byPath = [];
  for (const origin of [fleet.repository, `file://${fleet.repository}`, '~/app']) {
    byPath.push(await askAs(ada, '/v1/services/draft', { origin }));
    byPath.push(await askAs(ada, '/v1/services', { wishes: { origin }, digest: '' }));
  }
  const byAddress = await askAs(ada, '/v1/services/draft', {
    origin: `https://127.0.0.1:${new URL(fleet.url).port}/app`,
  });
  await idunn('dashboard', 'domain', '--remove');
  return {
    claims: [
      claim('a login cannot be sent twice', replayed.status === 401),
      claim(`the page works for a person with one service ${refusedViews.join()}`.trim(), refusedViews.length === 0),
      claim(`that person gets nothing of another service ${leaks.join()}`.trim(), leaks.length === 0),
      claim(
        'the cookie outlives the browser',
        cookies.some(({ secure, expires }) => secure && expires > 0),
      ),
      claim('a removal logs out the second device too', afterRemoval.status === 401),
      claim(
        'an invited admin may give a repository’s address, but no path on the server',
        byPath.every(({ text }) => text.includes('from a path on the server')) && byAddress.text.includes('"source-'),
      ),
      claim('the history names the person', history.includes(`person:${NAME}`)),
    ],
    requests: REQUESTS,
  };
};
