import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { test } from 'node:test';
import { standInsInForm, withoutCopiedAddresses } from './template.ts';
import { isUserName, previewVariables } from './variables.ts';

const PRODUCTION = new Map([
  ['SERVICE_SUPABASEANON_KEY', 'token'],
  ['SERVICE_PASSWORD_JWT', 'key'],
  ['SERVICE_HEX_32_APP', 'hex'],
  ['SERVICE_REALBASE64_64_APP', 'bytes'],
]);

const standIns = (salt: string, overrides = new Map<string, string>()): ((value: string) => string) =>
  standInsInForm(PRODUCTION, overrides, (text) => createHmac('sha256', salt).update(text).digest('hex'));

test('a stand-in has the form that its name asks for, and is the same only within one preview', () => {
  const standIn = standIns('one');
  assert.match(standIn('key'), /^[a-z][A-Z]\d[a-zA-Z\d]{29}$/);
  assert.match(standIn('hex'), /^[\da-f]{32}$/);
  assert.equal(Buffer.from(standIn('bytes'), 'base64').length, 64);
  for (const value of PRODUCTION.values()) {
    assert.equal(standIns('one')(value), standIn(value));
    assert.notEqual(standIns('other')(value), standIn(value));
  }
});

test('a token is signed with the key that the preview gets', () => {
  const isSigned = (token: string, key: string): boolean =>
    token.endsWith(createHmac('sha256', key).update(token.split('.', 2).join('.')).digest('base64url'));
  assert.ok(isSigned(standIns('one')('token'), standIns('one')('key')));
  assert.ok(isSigned(standIns('one', new Map([['SERVICE_PASSWORD_JWT', 'given']]))('token'), 'given'));
});

test('a template’s password that the operator has set gets a stand-in, and is no user name', () => {
  const surroundings = { tables: {}, links: [], hasContainers: true, overrides: {}, standIn: String };
  const variables = { SERVICE_PASSWORD_DB: 'real', SERVICE_BASE64_APP: { secret: 'app' }, SERVICE_USER_ID: '7' };
  assert.deepEqual(previewVariables(variables, surroundings).random, ['SERVICE_PASSWORD_DB', 'SERVICE_BASE64_APP']);
  assert.ok(!isUserName('SERVICE_USER_PASSWORD'));
});

test('only an address that may lead to production is left out', () => {
  const kept = { SERVICE_URL_API: 'http://api:80', SERVICE_URL_SET: 'https://test.example', OTHER: 'shop.example' };
  const copied = { ...kept, SERVICE_FQDN_WEB: 'shop.example', SERVICE_URL_WEB: 'https://shop.example' };
  const own = { SERVICE_URL_WEB: 'https://preview.example' };
  const overrides = { SERVICE_URL_SET: kept.SERVICE_URL_SET };
  assert.deepEqual(withoutCopiedAddresses({ ...copied, ...own }, copied, overrides), { ...kept, ...own });
});
