import assert from 'node:assert/strict';
import { test } from 'node:test';
import { providerNotes } from './login-notes.ts';

test('a new login warns if it closes the provider of single sign-on', () => {
  const issuer = 'https://id.example.org/realms/main';
  const website = { names: ['id.example.org'], login: { open: [] } };
  assert.match(providerNotes(issuer, website).join(), /cannot work behind this login/);
  assert.deepEqual(providerNotes(issuer, { ...website, login: { open: ['/realms'] } }), []);
  assert.deepEqual(providerNotes(issuer, { ...website, prefixes: ['/admin'] }), []);
  assert.deepEqual(providerNotes(issuer, { ...website, names: ['shop.example.org'] }), []);
  assert.deepEqual(providerNotes(undefined, website), []);
});
