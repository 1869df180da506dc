import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test } from 'node:test';
import type { PasskeyRequest, PersonLink } from '@idunn/client';
import { type Outcome, randomIds, type StoredRecord } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import { signWithPasskey } from '../../testing/passkey.ts';
import { CHALLENGE_LIFETIME_MS, passkeys } from './passkeys.ts';
import { INVITATION_LIFETIME_MS, PeopleStore } from './people.ts';
import { PAGE_KINDS, SESSION_KIND } from './record.ts';
import { IDLE_LIMIT_MS, type SessionDeps, SessionStore } from './sessions.ts';

const HOST = 'idunn.example.test';
const ORIGIN = `https://${HOST}`;
const OPERATOR = { actor: 'login:ada', tenant: 'local' };

const valueIn = <T>(outcome: Outcome<T>): T => (outcome.ok ? outcome.value : assert.fail(outcome.refusal.reason));
const codeOf = (outcome: Outcome<unknown>): string => (outcome.ok ? 'ok' : outcome.refusal.code);
const secretIn = (link: Outcome<PersonLink>): string => new URL(valueIn(link).url).hash.slice(1);

function setUp() {
  const records = new Map<string, StoredRecord>();
  const store: SessionDeps['store'] = {
    list: async (_space, kind) => [...records.values()].filter(({ key }) => key.kind === kind),
    async commit({ mutations }) {
      for (const { key, next } of mutations) {
        if (next === null) records.delete(key.kind + key.id);
        else records.set(key.kind + key.id, { key, generation: 1, value: next });
      }
      return { kind: 'committed', stateVersion: 1, generations: [] };
    },
  };
  const time = new FakeTime();
  const deps = { store, clock: time.clock, ids: randomIds };
  const sessions = new SessionStore(deps);
  const people = new PeopleStore(deps, sessions);
  const gate = passkeys(deps, people);

  function device(name: string) {
    const { privateKey } = generateKeyPairSync('ed25519');
    return async (invitation?: string, unusual = {}): Promise<PasskeyRequest> => {
      const { challenge } = valueIn(await gate.challenge(ORIGIN, invitation)).options as { challenge: string };
      return signWithPasskey(name, privateKey, { challenge, origin: ORIGIN, invitation, ...unusual });
    };
  }
  const invite = (name: string, by = OPERATOR) => people.invite({ name, role: 'admin', services: null }, ORIGIN, by);
  async function join(name: string) {
    const answer = device(name);
    return { answer, ...valueIn(await gate.logIn(ORIGIN, await answer(secretIn(await invite(name))))) };
  }
  const logIn = async (request: PasskeyRequest) => codeOf(await gate.logIn(ORIGIN, request));
  return { records, time, sessions, people, gate, device, invite, join, logIn };
}

test('an invitation works once, at its origin, until it expires', async () => {
  const { invite, device, logIn, gate, time } = setUp();
  const [secret, late] = [secretIn(await invite('bo')), secretIn(await invite('cy'))];
  assert.equal(codeOf(await invite('BO')), 'person-exists');
  assert.equal(codeOf(await gate.challenge('https://other.test', secret)), 'login-link-invalid');
  assert.match(JSON.stringify(await gate.logIn(ORIGIN, await device('a')(secret, { fmt: 'tpm' }))), /a certificate/);
  const both = [await device('a')(secret), await device('b')(secret)];
  assert.deepEqual(await Promise.all(both.map(logIn)), ['ok', 'login-link-invalid']);
  time.pass(INVITATION_LIFETIME_MS - 1);
  const begun = await device('c')(late);
  time.pass(1);
  assert.equal(await logIn(begun), 'login-link-invalid');
});

test('a login needs a fresh challenge, the origin, a verified user and the right key', async () => {
  const { join, device, logIn, time } = setUp();
  const { answer } = await join('bo');
  const stale = await answer();
  time.pass(CHALLENGE_LIFETIME_MS);
  const used = await answer();
  assert.equal(await logIn(used), 'ok');
  const wrong = [answer(undefined, { origin: `${ORIGIN}:8443` }), answer(undefined, { flags: 1 }), device('bo')()];
  for (const request of [stale, used, { credential: { id: used.credential.id } }, ...(await Promise.all(wrong))]) {
    assert.equal(await logIn(request), 'login-passkey-refused');
  }
});

test('use renews a session, but revives none', async () => {
  const { join, sessions, time } = setUp();
  const [bo, cy] = [await join('bo'), await join('cy'), await join('di')];
  time.pass(IDLE_LIMIT_MS - 1);
  await Promise.all([sessions.renew(bo.record), sessions.end(cy.record.id, OPERATOR), sessions.renew(cy.record)]);
  time.pass(IDLE_LIMIT_MS - 1);
  assert.deepEqual(
    (await sessions.list()).map(({ actor }) => actor),
    ['person:bo'],
  );
});

test('a lesser role ends the sessions, and the links that the person made', async () => {
  const { join, invite, people, sessions, gate } = setUp();
  const bo = await join('bo');
  const spare = secretIn(await invite('spare', bo.record));
  await people.change({ name: 'bo', role: 'developer', services: ['shop'] }, OPERATOR);
  assert.deepEqual(await sessions.list(), []);
  assert.equal(codeOf(await gate.challenge(ORIGIN, spare)), 'login-link-invalid');
  assert.equal(codeOf(await invite('next', bo.record)), 'role-insufficient');
  assert.deepEqual(valueIn(await gate.logIn(ORIGIN, await bo.answer())).record.roles, ['steward:shop']);
});

test('a removed service ends its people’s sessions and rights, and nobody else’s', async () => {
  const { join, people, sessions, gate } = setUp();
  const [bo, cy] = [await join('bo'), await join('cy')];
  await people.change({ name: 'bo', role: 'developer', services: ['shop'] }, OPERATOR);
  valueIn(await gate.logIn(ORIGIN, await bo.answer()));
  await people.forgetService('shop', OPERATOR);
  assert.deepEqual(await sessions.list(), [cy.record]);
  const { roles, person } = valueIn(await gate.logIn(ORIGIN, await bo.answer())).record;
  assert.deepEqual([roles, person?.services], [[], []]);
});

test('a lost passkey stops working, and only one’s own passkey links a device', async () => {
  const { join, people, gate, logIn, device, sessions } = setUp();
  const [bo, cy] = [await join('bo'), await join('cy')];
  assert.equal(codeOf(await gate.linkDevice(bo.record, (await cy.answer()).credential)), 'login-passkey-refused');
  const secret = secretIn(await people.link('bo', true, ORIGIN, OPERATOR));
  assert.deepEqual(await sessions.list(), [cy.record]);
  assert.equal(await logIn(await bo.answer()), 'login-passkey-refused');
  assert.equal(await logIn(await device('new')(secret)), 'ok');
});

test('a restore drops each record of a person, and an earlier version reads none as its session', async () => {
  const { join, records } = setUp();
  await join('bo');
  const kinds = [...records.values()].map(({ key }) => PAGE_KINDS.find(({ kind }) => kind === key.kind));
  assert.deepEqual(
    kinds.map((kind) => kind !== undefined && kind !== SESSION_KIND),
    [true, true],
  );
});
