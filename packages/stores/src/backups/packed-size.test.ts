import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { NoRoomForArchive, PackedSize } from './packed-size.ts';

const MIB = 1_024 ** 2;
const asRoot = { skip: process.geteuid?.() !== 0 && 'a mount needs root' };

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

test('an archive leaves a tenth of the disk, and on a fuller one takes only a tenth of what is free', asRoot, (t) => {
  const disk = mkdtempSync(join(tmpdir(), 'room-'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=100m', 'tmpfs', disk]);
  t.after(() => {
    execFileSync('umount', [disk]);
    rmdirSync(disk);
  });
  const check = (mib: number, freedMib = 0): void =>
    Object.assign(new PackedSize(), { bytes: mib * MIB }).checkRoomIn(disk, freedMib * MIB);
  writeFileSync(join(disk, 'data'), Buffer.alloc(80 * MIB));
  check(10);
  assert.throws(() => check(15), /of which Idunn leaves \d+ MB for the apps/);
  check(15, 5);
  writeFileSync(join(disk, 'more'), Buffer.alloc(12 * MIB));
  check(0.5);
  assert.throws(() => check(2), NoRoomForArchive);
});
