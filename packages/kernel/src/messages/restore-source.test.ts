import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileWithPath, restoreSourceOf } from './restore-source.ts';

test('a file and a path come back as they were, and the path adds no directory to the file', () => {
  for (const path of ['uploads', '../a b/é\n.jpg', '100%2F/%25', 'a#idunn-path=b/c']) {
    const text = fileWithPath('/backups/shop.tar.gz', path);
    assert.deepEqual(restoreSourceOf(text), { file: '/backups/shop.tar.gz', path });
    assert.equal(text.split('/').length, 3);
  }
});

test('an ordinary file names no path', () => {
  for (const file of ['/backups/shop#1.tar.gz', '/a#idunn-path=b/shop.tar.gz'])
    assert.deepEqual(restoreSourceOf(file), { file });
});
