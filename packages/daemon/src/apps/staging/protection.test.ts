import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Binding, BindingDocument } from '@idunn/config';
import { isProtectionChanged, withProtectionOf, withProxiesOf } from './protection.ts';

const TEXT = '[route]\n';
const password = (hash: string) => ({ key: null, password: { user: 'guest', hash } });
const stagingWith = (route: object, host = '0.0.0.0') =>
  ({ binding: { route: { listen: { host }, ...route } }, document: { text: TEXT } }) as unknown as BindingDocument;

test('a staging gets a new or changed password, keeps its own, and loses none', () => {
  const [old, next] = [password('old'), password('next')];
  assert.match(withProtectionOf(stagingWith({}), [next]), /hash = "next"/);
  assert.match(withProtectionOf(stagingWith(old), [next], [old]), /hash = "next"/);
  assert.equal(withProtectionOf(stagingWith(password('own')), [next], [old]), TEXT);
  assert.equal(withProtectionOf(stagingWith(old), [{ key: null }], [old]), TEXT);
});

test('a staging gets a login, and a list of addresses unless it is on loopback', () => {
  assert.match(withProtectionOf(stagingWith({}), [{ key: null, login: { open: [] } }]), /login = /);
  const listed = [{ key: null, allow: ['192.0.2.7'] }];
  assert.match(withProtectionOf(stagingWith({}), listed), /allow = \["192.0.2.7"\]/);
  assert.equal(withProtectionOf(stagingWith({}, '127.0.0.1'), listed), TEXT);
});

test('a staging gets production’s answer on proxies, unless it has its own', () => {
  const answered = (staging: object, production: object) =>
    withProxiesOf(TEXT, staging as Binding, production as Binding);
  const [trusting, distrusting] = [{ accept: ['network', 'local-proxy'] }, { route: { trusted_proxies: [] } }];
  assert.match(answered({ accept: ['unrehearsed'] }, trusting), /^accept = \["unrehearsed", "local-proxy"\]$/m);
  assert.match(answered({}, distrusting), /^trusted_proxies = \[\]$/m);
  assert.equal(answered(distrusting, trusting), TEXT);
  assert.equal(answered(trusting, distrusting), TEXT);
  assert.equal(answered({}, {}), TEXT);
});

test('only a new or changed protection is passed on', () => {
  const [open, old] = [[{ key: null }], [password('old')]];
  assert.deepEqual([isProtectionChanged(old, open), isProtectionChanged([password('next')], old)], [true, true]);
  assert.deepEqual([isProtectionChanged([password('old')], old), isProtectionChanged(open, old)], [false, false]);
});
