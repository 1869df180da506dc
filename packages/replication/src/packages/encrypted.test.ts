import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { unneededKeys } from './collect.ts';
import { decrypt, encrypt } from './encrypted.ts';
import { createRegionKey } from './region-key.ts';

const [KEY, PLACE] = [createRegionKey(), 'builds/shop/images/layer'];

async function* inPieces(bytes: Buffer, size: number): AsyncIterable<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

test('an object comes back whole, however the stream is cut', async () => {
  for (const length of [0, 1, 16, 17, 70_000]) {
    const plain = randomBytes(length);
    const stored = await buffer(encrypt(KEY, PLACE, inPieces(plain, 1_000)));
    for (const size of [5, 16, 28, 65_536])
      assert.deepEqual(await buffer(decrypt(KEY, PLACE, inPieces(stored, size))), plain);
  }
});

test('another key, another place, a changed byte and a missing end are all refused', async () => {
  const stored = await buffer(encrypt(KEY, PLACE, inPieces(Buffer.from('PASSWORD=quince'), 4)));
  assert.ok(!stored.includes('quince'));
  const changed = Buffer.from(stored.map((byte, at) => (at === 14 ? byte ^ 1 : byte)));
  const attempts = [
    [createRegionKey(), PLACE, stored],
    [KEY, 'builds/shop/images/other', stored],
    [KEY, PLACE, changed],
    [KEY, PLACE, stored.subarray(0, -1)],
    [KEY, PLACE, stored.subarray(0, 20)],
  ] as const;
  for (const [key, place, bytes] of attempts) await assert.rejects(buffer(decrypt(key, place, inPieces(bytes, 8))));
});

test('the clean-up takes old layers, and what a rekey has replaced, but never the only copy of a needed one', () => {
  const at = (name: string, modifiedMs: number) => ({ key: `builds/shop/${name}`, modifiedMs });
  const objects = [
    at('encrypted/aa/images/live', 20),
    at('encrypted/bb/images/live', 1),
    at('encrypted/aa/images/previous', 1),
    at('encrypted/bb/images/old', 1),
    at('encrypted/bb/images/uploading', 20),
    at('plain', 1),
  ];
  const needed = new Set(['images/live', 'images/previous', 'plain'].map((name) => `builds/shop/${name}`));
  assert.deepEqual(unneededKeys(objects, { needed, cutoffMs: 10, currentKeyName: 'bb' }), [
    'builds/shop/encrypted/aa/images/live',
    'builds/shop/encrypted/bb/images/old',
  ]);
});
