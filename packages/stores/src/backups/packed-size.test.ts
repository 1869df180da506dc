import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { NoRoomForArchive, PackedSize } from './packed-size.ts';

const MIB = 1_024 ** 2;

test('the estimate counts photos in full, and text at a fraction', () => {
  const [size, photo, text] = [new PackedSize(), randomBytes(MIB), Buffer.alloc(100_000, 'one more row\n')];
  for (let count = 0; count < 40; count++) size.take(photo);
  for (let count = 0; count < 4_000; count++) size.take(text);
  assert.ok(size.bytes >= 40 * MIB && size.bytes < 48 * MIB, String(size.bytes / MIB));
});

test('an archive that cannot fit is refused with both sizes', () => {
  const size = new PackedSize();
  size.checkRoomIn(tmpdir());
  size.bytes = 1e18;
  const isNamed = (error: unknown) =>
    error instanceof NoRoomForArchive && /about 1000000000000 MB .* \d+ MB are free/.test(error.message);
  assert.throws(() => size.checkRoomIn(tmpdir()), isNamed);
});
