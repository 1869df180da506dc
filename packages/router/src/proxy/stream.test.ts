import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Streams } from './stream.ts';

test('a search that ends twice does not hide the next search', () => {
  const streams = new Streams(() => undefined);
  const first = streams.look();
  first.end();
  first.end();
  const second = streams.look();
  assert.equal(streams.isLooking, true);
  second.end();
  assert.equal(streams.isLooking, false);
});
