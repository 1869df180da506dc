import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openStagingNotes, providerNotes } from './login-notes.ts';

test('a new login names the staging whose copy of the website stays open', () => {
  const others = [
    { target: 'shop-staging', staging_of: 'shop', route: { login: {} }, compose: { websites: { admin: {} } } },
    { target: 'blog-staging', staging_of: 'blog', route: {} },
    { target: 'shop-staging-redis', staging_of: 'shop' },
  ] as never;
  assert.deepEqual(openStagingNotes('shop', { key: null }, others), []);
  assert.deepEqual(openStagingNotes('shop', { key: 'admin' }, others), [
    'The staging stays open. To close it: idunn domain login shop-staging --website admin',
  ]);
  assert.match(openStagingNotes('blog', { key: null }, others).join(), /idunn domain login blog-staging$/);
});

test('a new login warns if it closes the provider of single sign-on', () => {
  const issuer = 'https://id.example.org/realms/main';
  const website = { names: ['id.example.org'], login: { open: [] } };
  assert.match(providerNotes(issuer, website).join(), /cannot work behind this login/);
  assert.deepEqual(providerNotes(issuer, { ...website, login: { open: ['/realms'] } }), []);
  assert.deepEqual(providerNotes(issuer, { ...website, prefixes: ['/admin'] }), []);
  assert.deepEqual(providerNotes(issuer, { ...website, names: ['shop.example.org'] }), []);
  assert.deepEqual(providerNotes(undefined, website), []);
});
