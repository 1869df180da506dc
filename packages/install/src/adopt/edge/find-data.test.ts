import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { test } from 'node:test';
import { isDatabase } from './find-data.ts';

test('a file that cannot be read is closed again', (t) => {
  const descriptors: number[] = [];
  const read = t.mock.method(fs, 'readSync', (descriptor: number): never => {
    descriptors.push(descriptor);
    throw new Error('EIO');
  });
  syncBuiltinESMExports();
  const found = isDatabase(import.meta.filename);
  read.mock.restore();
  syncBuiltinESMExports();
  assert.deepEqual([found, descriptors.length], [false, 1]);
  for (const descriptor of descriptors) assert.throws(() => fs.fstatSync(descriptor), { code: 'EBADF' });
});
