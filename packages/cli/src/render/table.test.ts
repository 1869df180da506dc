import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fit, table } from './table.ts';

test('columns line up behind ideographs, accents, emoji and colours', () => {
  const fourWide = ['日本', 'cafe\u0301', '👩‍🚀ok', '\u001b[2m✔ ok\u001b[22m', 'four'];
  assert.deepEqual(
    table(fourWide.map((cell) => [cell, '|'])),
    fourWide.map((cell) => `${cell}  |`),
  );
});

test('a line is cut by columns, not by characters', () => {
  assert.equal(fit('日本語です', 6), '日本…');
  assert.equal(fit('🚀🚀🚀', 5), '🚀🚀…');
  assert.equal(fit('日本語', 6), '日本語');
});
