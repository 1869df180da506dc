import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { openRecordStore } from '@idunn/kernel';
import { ORIGIN, OWNER, ssoDashboard, textOf, valueIn } from '../../../testing/sso-dashboard.ts';
import { PERSON_KIND, SESSION_KINDS } from '../record.ts';
import { PROVIDER_SESSION_MS } from '../sessions.ts';
import { ssoLogin } from './login.ts';
import { checkProvider } from './protocol.ts';

test('a group gives its role, and a login alone gives none', async (t) => {
  const { logIn, personOf, provider, names, deps } = await ssoDashboard(t);
  assert.deepEqual(valueIn(await logIn('ada')).record.roles, ['operate']);
  assert.deepEqual(await personOf('bo'), { name: 'bo', role: 'developer', services: ['shop'] });
  assert.match(textOf(await logIn('eve')), /^login-no-access: .* no groups in the claim groups\. Ask ops@example/);
  provider.accounts['eve'] = { groups: ['choir'] };
  assert.match(textOf(await logIn('eve')), /Your groups are choir\./);
  assert.match(textOf(await logIn('nobody')), /^login-sso-failed: .*answered access_denied/);
  assert.deepEqual(await names(), ['ada', 'bo']);
  const joined = (await deps.store.history()).findLast(({ kind }) => kind === 'person.joined');
  const body = { issuer: provider.issuer, subject: 'bo', groups: ['web'] };
  assert.partialDeepStrictEqual(joined, { actor: 'person:bo', body });
});

test('an answer works once, for the browser that asked, also after a restart', async (t) => {
  const { sso, travel, deps, people, provider } = await ssoDashboard(t);
  const [own, other] = [await travel('ada'), await travel('bo')];
  assert.match(textOf(await sso.logIn(ORIGIN, { ...own, attempt: other.attempt })), /did not begin this login/);
  const swapped = new URLSearchParams(other.query);
  swapped.set('code', new URLSearchParams(own.query).get('code') ?? '');
  assert.match(textOf(await sso.logIn(ORIGIN, { ...other, query: String(swapped) })), /invalid_grant/);
  assert.equal(textOf(await ssoLogin(deps, people).logIn(ORIGIN, own)), 'ok');
  assert.match(textOf(await sso.logIn(ORIGIN, own)), /invalid_grant/);

  const { url, attempt } = valueIn(await sso.start(ORIGIN));
  const query = await provider.visit(url.replace('nonce=', 'nonce=x'), 'ada');
  assert.match(textOf(await sso.logIn(ORIGIN, { attempt, query })), /"nonce"/);
  assert.deepEqual(await sso.offer('http://127.0.0.1:17000'), { offered: false });
});

test('a session is never renewed, and a login takes away what the groups no longer give', async (t) => {
  const { logIn, personOf, provider, sessions, loggedIn, invite, time, names } = await ssoDashboard(t);
  const { record } = valueIn(await logIn('ada'));
  time.pass(PROVIDER_SESSION_MS - 1);
  await sessions.renew(record);
  time.pass(1);
  assert.deepEqual(await loggedIn(), []);

  const spare = await invite('spare', valueIn(await logIn('ada')).record);
  provider.accounts['ada'] = { groups: ['web'] };
  assert.equal((await personOf('ada'))?.role, 'developer');
  assert.deepEqual(await loggedIn(), ['ada']);
  assert.match(textOf(await logIn('eve', spare)), /^login-link-invalid/);
  provider.accounts['ada'] = { groups: [] };
  assert.match(textOf(await logIn('ada')), /^login-no-access/);
  assert.deepEqual([await loggedIn(), await names()], [[], ['spare']]);
});

test('the subject identifies a person, and nobody gets another’s name', async (t) => {
  const { logIn, personOf, provider, invite } = await ssoDashboard(t, true);
  await invite('Cy');
  await logIn('ada');
  provider.accounts['eve'] = { preferred_username: 'cy', groups: ['web'] };
  assert.deepEqual(await personOf('eve'), { name: 'cy 2', role: 'developer', services: ['shop'] });
  provider.accounts['ada'] = {};
  await logIn('ada');
  provider.accounts['bo'] = { preferred_username: 'ADA', groups: ['web'] };
  assert.equal((await personOf('bo'))?.name, 'ADA 2');
  provider.accounts['ada'] = { preferred_username: 'married', groups: ['ops'] };
  assert.equal((await personOf('ada'))?.name, 'ada');
});

test('a removed person stays out, whatever their groups and links, until an admin allows them', async (t) => {
  const { logIn, personOf, people, loggedIn, invite } = await ssoDashboard(t);
  await logIn('ada');
  assert.match(textOf(await people.link('ada', false, ORIGIN, OWNER)), /Groups decide/);
  assert.match(textOf(await people.change({ name: 'ada', role: 'viewer', services: null }, OWNER)), /Groups decide/);
  assert.match(textOf(await people.allow('ada', OWNER)), /^person-unknown/);
  valueIn(await people.remove('ada', OWNER));
  assert.deepEqual(await loggedIn(), []);
  assert.match(textOf(await logIn('ada')), /An admin has removed the account ada/);
  assert.match(textOf(await logIn('ada', await invite('guest'))), /An admin has removed/);
  valueIn(await people.allow('ADA', OWNER));
  assert.equal((await personOf('ada'))?.name, 'ada');
});

test('an invitation binds one account, and its role wins over the groups', async (t) => {
  const { logIn, personOf, people, invite } = await ssoDashboard(t);
  const invitation = await invite('Guest');
  await logIn('bo');
  assert.match(textOf(await logIn('bo', invitation)), /already logs in as bo/);
  const guest = { name: 'Guest', role: 'viewer', services: null };
  assert.deepEqual([await personOf('ada', invitation), await personOf('ada')], [guest, guest]);
  assert.match(textOf(await logIn('eve', invitation)), /^login-link-invalid/);

  const link = async (isLost: boolean) => new URL(valueIn(await people.link('guest', isLost, ORIGIN, OWNER)).url);
  assert.deepEqual(await personOf('eve', { invitation: (await link(false)).hash.slice(1) }), guest);
  assert.equal((await personOf('ada'))?.role, 'admin');
  await link(true);
  assert.match(textOf(await logIn('eve')), /^login-no-access/);
});

test('a provider that fails takes nobody’s role, and a silent one delays nothing else', async (t) => {
  const { logIn, provider, sso, travel, invite, loggedIn } = await ssoDashboard(t);
  await logIn('ada');
  await logIn('eve', await invite('guest'));
  provider.faults.set('/me', 'down');
  assert.match(textOf(await logIn('ada')), /^login-sso-failed: Idunn could not read your groups: .*status 503/);
  assert.equal(textOf(await logIn('eve')), 'ok');

  const answer = await travel('bo');
  provider.faults.set('*', 'silent');
  const waiting = sso.logIn(ORIGIN, answer);
  await once(provider.server, 'request');
  await invite('meanwhile');
  await provider.close();
  assert.match(textOf(await waiting), /cannot be reached/);
  assert.match(textOf(await sso.start(ORIGIN)), /cannot be reached \(ECONNREFUSED\).*a passkey and idunn open/);
  assert.deepEqual(await loggedIn(), ['ada', 'guest', 'guest']);
});

test('groups in the ID token need no userinfo', async (t) => {
  const { personOf, provider } = await ssoDashboard(t, true);
  provider.faults.set('/me', 'down');
  assert.equal((await personOf('ada'))?.role, 'admin');
});

test('an earlier version reads the people, and none of the provider’s sessions', async (t) => {
  const { logIn, deps, file, closeStore } = await ssoDashboard(t);
  await logIn('ada');
  await closeStore();
  const kinds = [PERSON_KIND, SESSION_KINDS['idunn.page-session/v1'], SESSION_KINDS['idunn.person-session/v1']];
  const earlier = await openRecordStore({ file, kinds, clock: deps.clock });
  const lists = await Promise.all(kinds.map(({ space, kind }) => earlier.list(space, kind)));
  await earlier.close();
  assert.partialDeepStrictEqual(lists[0], [{ value: { schema: 'idunn.page-person/v1', name: 'ada', passkeys: [] } }]);
  assert.equal(lists.flat().length, 1);
});

test('the secret is sent in the one way that the provider allows for this client', async (t) => {
  const { logIn, provider } = await ssoDashboard(t);
  const client = { ...provider, secret: provider.clientSecret, origin: ORIGIN };
  for (const method of ['basic', 'body'] as const) {
    provider.methods.clear();
    provider.methods.add(method);
    assert.equal(textOf(await checkProvider(client)), 'ok');
    assert.match(textOf(await checkProvider({ ...client, secret: 'wrong' })), /check of the client failed/);
    assert.equal(textOf(await logIn('ada')), 'ok');
  }
});
