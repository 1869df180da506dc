import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maskUrlPasswords } from './url-passwords.ts';

test('each password is masked whole, and a path with an at sign stays', () => {
  assert.equal(
    maskUrlPasswords('redis://:a@b@cache amqp://ada:x@queue http://web:3000/@ada', '…'),
    'redis://:…@cache amqp://ada:…@queue http://web:3000/@ada',
  );
});

test('a typed password may have a slash', () => {
  assert.equal(maskUrlPasswords('amqp://ada:12/b@queue/a', '***', { acrossSlashes: true }), 'amqp://ada:***@queue/a');
});
