// Visitors try to get past the login in front of the wiki, or to pass for somebody else.
import { until } from '../../../tests/e2e/lib/until.ts';
import type { Tab } from '../page/browser.ts';
import { askAs } from '../page/jobs/people-device.ts';
import { claim } from '../proof.ts';
import { signOn, untilCertified, WIKI } from './first-app.ts';
import { cookiesOf, DASHBOARD, SLOW, shows, type World } from './world.ts';

/** Servers in CGI's tradition read all of these as one header. */
const SPELLINGS = ['Idunn-User', 'idunn-user', 'IDUNN_USER', 'Idunn_User'];

/** Changes one character in the middle of each cookie's value. */
const tampered = (cookies: string): string =>
  cookies.replaceAll(/=([^;]+)/g, (_, value: string) => {
    const at = Math.floor(value.length / 2);
    return `=${value.slice(0, at)}${value[at] === 'A' ? 'B' : 'A'}${value.slice(at + 1)}`;
  });

/** Returns, for each forgery, whether it worked. `member` is bo's browser, which has opened the wiki. */
export async function tryForgeries(world: World, admin: Tab, member: Tab) {
  const cookie = await cookiesOf(member, WIKI);
  const seenBy = async (service: string, path: string, headers: Record<string, string>): Promise<string> => {
    const { status, body } = await world.visit(service, path, headers);
    return status === 200 ? body : '';
  };
  const getsIn = async (headers: Record<string, string>, path = '/headers', service = 'wiki') =>
    (await seenBy(service, path, headers)) !== '';

  const opened = await askAs(admin, '/v1/targets/wiki/login', { login: { open: ['/hooks'] } });
  if (opened.status >= 300) throw new Error(opened.text);
  await until(() => getsIn({}, '/hooks/headers'), Boolean, { limitMs: SLOW.timeout, againMs: 250 });
  await untilCertified(world, 'snoop');
  const honest = await seenBy('wiki', '/headers', { cookie: `${cookie}; own=1` });
  const worked: Record<string, boolean> = {
    'no login': await getsIn({}),
    'an altered token': await getsIn({ cookie: tampered(cookie) }),
    'the dashboard’s cookie': await getsIn({ cookie: await cookiesOf(admin, DASHBOARD) }),
    'the token of another website': await getsIn({ cookie }, '/headers', 'snoop'),
    'Idunn’s cookie reaches the app': /idunn[^"]*=/i.test(honest),
  };
  for (const path of ['/hooks/../headers', '/hooks/%2e%2e/headers', '/hooksx/headers'])
    worked[`the path ${path}`] = await getsIn({}, path);
  for (const name of SPELLINGS) {
    const claimed = { [name]: 'ada' };
    worked[`${name} without a login`] = await getsIn(claimed);
    worked[`${name} with a login`] = (await seenBy('wiki', '/headers', { ...claimed, cookie })).includes('"ada"');
    worked[`${name} on an open path`] = (await seenBy('wiki', '/hooks/headers', claimed)).includes('"ada"');
  }

  const stranger = await world.newTab();
  await signOn(world, stranger, 'eve', `${WIKI}/headers`);
  await shows(stranger, 'You have no access yet');
  worked['a login at the provider alone'] = await getsIn({ cookie: await cookiesOf(stranger, WIKI) });

  const removed = await askAs(admin, '/v1/people/remove', { name: 'bo' });
  if (removed.status >= 300) throw new Error(removed.text);
  worked['the token of a removed person'] = await getsIn({ cookie });

  const isHonest = /"idunn-user","bo"/i.test(honest) && honest.includes('own=1');
  return { worked, control: claim('an honest request brings the app the person’s name and its own cookie', isHonest) };
}
