import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clientAddress, cookieOf, hashOf } from './client-key.ts';
import { trustIn } from './trusted-proxies.ts';

test('the client is the last address that is no trusted proxy, in one spelling', () => {
  const trusts = trustIn(['127.0.0.1', '10.0.0.0/8']);
  for (const [hops, client] of [
    ['192.0.2.1', '192.0.2.1'],
    ['::ffff:192.0.2.1', '192.0.2.1'],
    ['198.51.100.9, 192.0.2.1, 10.1.1.1, 127.0.0.1', '192.0.2.1'],
    ['192.0.2.1:4711,127.0.0.1', '192.0.2.1'],
    ['[2001:db8::1]:4711, 127.0.0.1', '2001:db8::1'],
    ['10.2.2.2, 127.0.0.1', '10.2.2.2'],
    ['unknown, 127.0.0.1', 'unknown'],
    [', 127.0.0.1', '127.0.0.1'],
  ]) {
    assert.equal(clientAddress(`Host: x\r\nX-Forwarded-For: ${hops}\r\nVia: 1.1 idunn\r\n`, trusts), client);
  }
});

test('a cookie is found by its whole name, in any line', () => {
  const lines = 'Host: x\r\nX-Cookie: id=no\r\nCookie: sid=1; empty=\r\ncookie:a=b;id=x=y \r\n';
  const found = ['id', 'sid', 'empty', 'ID', 'other'].map((name) => cookieOf(lines, name));
  assert.deepEqual(found, ['x=y', '1', null, null, null]);
});

test('neighbouring addresses are spread evenly, and anew for each rollout', () => {
  const addresses = Array.from({ length: 20_000 }, (_, index) => `10.0.${index >> 8}.${index & 255}`);
  const chosen = (rollout: string, of: string[]) => of.filter((one) => hashOf(`${rollout} ${one}`) % 10_000 < 1_000);
  const first = chosen('tx-1', addresses);
  assert.ok(Math.abs(first.length - 2_000) < 150, `${first.length}`);
  assert.ok(Math.abs(chosen('tx-2', first).length - 200) < 50);
});
