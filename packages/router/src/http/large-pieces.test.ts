import assert from 'node:assert/strict';
import { Writable } from 'node:stream';
import { test } from 'node:test';
import { handOver, writeAndFree } from './large-pieces.ts';

/** Starts to write the body of a read. Returns the destination, and the function that completes the write. */
function writing(read: Buffer, piece: Buffer = read.subarray(100)): { to: Writable; complete: () => void } {
  let complete = (): void => assert.fail('nothing was written');
  const to = new Writable({ write: (_piece, _encoding, done) => void (complete = done) });
  handOver(read, piece);
  writeAndFree(to, piece);
  return { to, complete };
}

test('a buffer is freed when its piece has been written, and not before', () => {
  const read = Buffer.alloc(10_000);
  const { complete } = writing(read);
  assert.equal(read.length, 10_000);
  complete();
  assert.equal(read.length, 0);
});

test('a buffer stays if its destination was destroyed meanwhile', () => {
  const read = Buffer.alloc(10_000);
  const { to, complete } = writing(read);
  to.destroy();
  complete();
  assert.equal(read.length, 10_000);
});

test('a buffer that holds more than the read stays', () => {
  const shared = Buffer.alloc(20_000);
  writing(shared.subarray(0, 10_000)).complete();
  writing(Buffer.alloc(10_000), shared.subarray(0, 10_000)).complete();
  assert.equal(shared.length, 20_000);
});
