import assert from 'node:assert/strict';
import { test } from 'node:test';
import { secrecyIn } from './secrecy.ts';

test('a pasted setting stays readable, and what may be a secret does not', () => {
  const plain = ['export NODE_ENV = "production"', '# OLD=1', 'SITE=https://example.org/', 'EMPTY_KEY='];
  const secret = ['DB=postgres://a:b@c', 'SALT=x', 'HOOK=https://example.org/x1', 'PEM="a\nb=="', 'DB_PWD=x'];
  assert.deepEqual([...secrecyIn(plain.join('\r\n')).values()], [false, false, false]);
  assert.deepEqual([...secrecyIn(secret.join('\n')).values()], [true, true, true, true, true]);
});
