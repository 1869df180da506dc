import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ssoSettings } from '@idunn/schemas';
import { OPS, ORIGIN, OWNER, ssoDashboard, textOf, valueIn, WEB } from '../../../testing/sso-dashboard.ts';
import { PROVIDER_KEY } from '../record.ts';

test('a mistake in the issuer or the secret is named, and changes nothing', async (t) => {
  const { set, provider, logIn, settings } = await ssoDashboard(t);
  const { client, issuer } = provider;
  assert.match(textOf(await set({ ...client, issuer: 'http://id.example.test' })), /not an https URL/);
  assert.match(textOf(await set({ ...client, issuer: `${issuer}/realms/typo` })), /could not read .*status 404/);
  assert.match(textOf(await set({ clientSecret: 'wrong' })), /check of the client failed: .*invalid_client/);
  provider.faults.set('/token', 'down');
  assert.match(textOf(await set({ clientSecret: 'wrong' })), /could not try the secret: .*status 503/);
  provider.faults.clear();
  assert.equal(textOf(await logIn('bo')), 'ok');
  assert.match(textOf(await set({ groupsClaim: 'preferred_username' })), /must not decide a role/);
  for (const typed of [`${issuer}/`, `${issuer}/.well-known/openid-configuration`]) {
    valueIn(await set({ ...client, issuer: typed }));
    assert.equal((await settings.describe(ORIGIN)).provider?.issuer, issuer);
  }
  assert.equal(textOf(await logIn('ada')), 'ok');
});

test('the secret is stored encrypted, is never shown, and goes to no other issuer', async (t) => {
  const { set, provider, addProvider, settings, deps } = await ssoDashboard(t);
  const other = await addProvider();
  other.server.on('request', () => assert.fail('the other provider was asked'));
  assert.match(textOf(await set({ issuer: other.issuer })), /needs its issuer, a client ID and that client’s secret/);
  const shown = await settings.describe(ORIGIN);
  assert.deepEqual(ssoSettings.parse(shown), shown);
  const stored = [await deps.store.get(PROVIDER_KEY), await deps.store.history(), await deps.secrets.list()];
  assert.ok(!JSON.stringify([shown, stored]).includes(provider.clientSecret));
  assert.equal((await deps.secrets.list()).length, 1);
  valueIn(await settings.remove(ORIGIN, OWNER));
  assert.deepEqual(await deps.secrets.list(), []);
});

test('a change of the groups applies at once, also while the provider is down', async (t) => {
  const { set, provider, logIn, loggedIn, names, people } = await ssoDashboard(t);
  await Promise.all([logIn('ada'), logIn('bo')]);
  await provider.close();
  valueIn(await set({ contact: 'Ada' }));
  assert.deepEqual(await loggedIn(), ['ada', 'bo']);
  valueIn(await set({ groups: [OPS, { ...WEB, role: 'viewer' }] }));
  assert.deepEqual(await loggedIn(), ['ada']);
  assert.equal(await people.inTurn((all) => all.find(({ name }) => name === 'bo')?.role), 'viewer');
  valueIn(await set({ groups: [WEB] }));
  assert.deepEqual([await loggedIn(), await names()], [[], ['bo']]);
});

test('a removed service is taken from the groups too', async (t) => {
  const { people, logIn, settings } = await ssoDashboard(t);
  await logIn('bo');
  await people.forgetService('shop', OWNER);
  assert.deepEqual((await settings.describe(ORIGIN)).provider?.groups, [OPS]);
  assert.match(textOf(await logIn('bo')), /^login-no-access/);
});

test('an admin cannot lock themselves out', async (t) => {
  const { set, settings, logIn, addProvider, loggedIn } = await ssoDashboard(t);
  const { record: ada } = valueIn(await logIn('ada'));
  for (const change of [{ groups: [WEB] }, { groupsClaim: 'roles' }, (await addProvider()).client]) {
    assert.match(textOf(await set(change, ada)), /could no longer log in as an admin/);
  }
  assert.match(textOf(await settings.remove(ORIGIN, ada)), /could no longer log in as an admin/);
  valueIn(await set({ groups: [OPS] }, ada));
  assert.deepEqual(await loggedIn(), ['ada']);
});

test('the same subject at another issuer is somebody else', async (t) => {
  const { set, logIn, invite, addProvider, loggedIn, names, sso, travel, deps } = await ssoDashboard(t);
  await logIn('ada');
  await logIn('eve', await invite('guest'));
  const [begun, other] = [await travel('bo'), await addProvider()];
  valueIn(await set(other.client));
  assert.deepEqual([await loggedIn(), await names(), (await deps.secrets.list()).length], [[], ['guest'], 1]);
  assert.match(textOf(await sso.logIn(ORIGIN, begun)), /did not begin this login/);
  assert.match(textOf(await logIn('eve', {}, other)), /^login-no-access/);
  assert.equal(textOf(await logIn('ada', {}, other)), 'ok');
});

test('after a restore, nobody logs in until an admin saves the settings', async (t) => {
  const { people, sso, set, logIn } = await ssoDashboard(t);
  await people.inTurn((_all, { provider }) =>
    people.writeProvider(provider && { ...provider, paused: true }, null, OWNER),
  );
  assert.match(textOf(await sso.start(ORIGIN)), /paused/);
  valueIn(await set({}));
  assert.equal(textOf(await logIn('ada')), 'ok');
});
