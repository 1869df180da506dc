import assert from 'node:assert/strict';
import { test } from 'node:test';
import { admitsPrebuilt, prebuiltTable } from './prebuilt.ts';

test('I11: only a URL below an admitted one, and an upload only where it is admitted', () => {
  const table = prebuiltTable.parse({ urls: ['https://Files.example.org/acme/'] });
  for (const url of [
    'https://files.example.org:443/acme/v1%2Fa/app.tgz?x=1',
    'https://files.example.org/b/../acme/a',
  ]) {
    assert.ok(admitsPrebuilt(table, url), url);
  }
  for (const url of [
    'http://files.example.org/acme/app.tgz',
    'https://files.example.org/acme-other/app.tgz',
    'https://files.example.org/acme/../other/app.tgz',
    'https://files.example.org/acme/%2e%2e/other/app.tgz',
    'https://files.example.org/acme/..%2Fother/app.tgz',
    'https://ada@files.example.org/acme/app.tgz',
    'https://files.example.org:444/acme/app.tgz',
    'app.tgz',
    null,
  ]) {
    assert.ok(!admitsPrebuilt(table, url), String(url));
  }
  assert.ok(admitsPrebuilt(prebuiltTable.parse({ upload: true }), null));
  assert.ok(!admitsPrebuilt(undefined, null) && !admitsPrebuilt(undefined, 'https://files.example.org/acme/a'));
});

test('a table that admits nothing, and a prefix that another host could share, are faults', () => {
  for (const table of [{}, { urls: ['https://example.org'] }, { urls: ['http://example.org/'] }]) {
    assert.ok(!prebuiltTable.safeParse(table).success, JSON.stringify(table));
  }
});
