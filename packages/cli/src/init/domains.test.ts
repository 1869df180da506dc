import assert from 'node:assert/strict';
import { test } from 'node:test';
import { domainDoubts, namesAuthority } from './domains.ts';

test('an authority is found in any spelling, but not in another table', () => {
  for (const text of ['[acme]', '["acme"]', 'acme.directory = "x"', '\uFEFFid = "a"\r\n[acme]\r\n', '[acme']) {
    assert.equal(namesAuthority(text), true, text);
  }
  for (const text of ['', 'id = "acme"', '# [acme]', '[other]\nacme = 1']) {
    assert.equal(namesAuthority(text), false, text);
  }
});

test('the remedy for a missing authority shows the lines to add', () => {
  const [doubt] = domainDoubts(['shop.example.org'], true, '/fleet');
  assert.match(doubt?.remedy ?? '', /:\n\[acme\]\ndirectory = "https:.+"\nagree_to_terms = true\n# contact = .+$/);
});
