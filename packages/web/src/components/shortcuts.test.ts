import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shortcutFor } from './shortcuts.ts';

test('a message leads to a tab only if that tab does what it asks for', () => {
  assert.deepEqual(shortcutFor('Run idunn offsite init s3://BUCKET.'), { title: 'Settings', target: undefined });
  assert.deepEqual(shortcutFor('Add memory_bytes with idunn edit wiki-2.'), { title: 'Settings', target: 'wiki-2' });
  assert.deepEqual(shortcutFor('Run idunn env set wiki NAME=VALUE.'), { title: 'Variables', target: 'wiki' });
  assert.equal(shortcutFor('Lower `limits.log_files` with `idunn edit APP`.'), undefined);
  assert.equal(shortcutFor('Use the key that idunn offsite init had.'), undefined);
});
