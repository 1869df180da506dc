import assert from 'node:assert/strict';
import { test } from 'node:test';
import { splitOffer, withOffer } from './merged-file.ts';

const [TEXT, OFFER] = ['# slogan: Notes\nservices: {}\n', 'sha256:0a'];

test('a merged file gives its offer back, also as Windows saves it', () => {
  assert.deepEqual(splitOffer(withOffer(TEXT, OFFER)), { text: TEXT, offer: OFFER });
  const saved = `\uFEFF${withOffer(TEXT, OFFER).replaceAll('\n', '\r\n')}`;
  assert.deepEqual(splitOffer(saved), { text: TEXT.replaceAll('\n', '\r\n'), offer: OFFER });
});

test('a file without the line stays as it is', () => {
  assert.deepEqual(splitOffer(TEXT), { text: TEXT });
});
