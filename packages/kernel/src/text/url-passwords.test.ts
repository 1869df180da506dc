import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maskUrlPasswords } from './url-passwords.ts';

test('each password is masked whole, and a path with an at sign stays', () => {
  assert.equal(
    maskUrlPasswords('redis://:a@b@cache amqp://ada:x@queue http://web:3000/@ada', '…'),
    'redis://:…@cache amqp://ada:…@queue http://web:3000/@ada',
  );
});

test('a password that reads as a port and a path is masked on request', () => {
  assert.equal(maskUrlPasswords('http://ada:12/b@queue/a', '***', { evenIfPort: true }), 'http://ada:***@queue/a');
});

test('a password with a slash is masked', () => {
  for (const password of ['a/b', '/ab', 'ab/', '12/b', 'a@b/c', 'a/b@c', 'x+Y/z/9==']) {
    assert.equal(maskUrlPasswords(`at postgres://ada:${password}@db:5432/a`, '…'), 'at postgres://ada:…@db:5432/a');
  }
  assert.equal(maskUrlPasswords('https://ada:a/b@web:3000/@ada', '…'), 'https://ada:…@web:3000/@ada');
});

test('a port and a path are no password', () => {
  const texts = [
    'http://[::1]:3000/@ada',
    'https://web:8443/users/ada@example.org',
    'grpc://web:3000/a/@ada',
    'docker://registry:5000/shop@sha256:ab',
    '{"url":"redis://cache:6379/0","by":"ada@example.org"}',
  ];
  for (const text of texts) assert.equal(maskUrlPasswords(text, '…'), text);
});

test('an at sign in a query ends no password', () => {
  for (const address of ['db:5432/shop', 'db:5432', '[::1]:5432', 'one:5432,two:5433/shop', 'db/shop']) {
    const urlWith = (login: string): string => `postgres://${login}${address}?sslmode=require&user=ada@corp`;
    assert.equal(maskUrlPasswords(urlWith(''), '…'), urlWith(''));
    for (const password of ['secret', '1234', '12/b', 'a@b', 'ab/', 'a?b=c', 'a@b/c']) {
      assert.equal(maskUrlPasswords(urlWith(`bob:${password}@`), '…'), urlWith('bob:…@'));
    }
  }
});

test('the password of a URL inside a query is masked', () => {
  assert.equal(
    maskUrlPasswords('amqp://mq:5672/a?via=socks://ada:x@hop', '…'),
    'amqp://mq:5672/a?via=socks://ada:…@hop',
  );
});
