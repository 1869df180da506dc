import assert from 'node:assert/strict';
import { posix } from 'node:path';
import { test } from 'node:test';
import { rewrittenTarget } from '@idunn/config/model/websites';
import { beginsLikeHost, isAmbiguous, longestMatch, PREFIX } from './prefix.ts';

const PREFIXES = ['/api/v2', '/api', ''].map((prefix) => ({ prefix }));
const ownerOf = (target: string): string | undefined => longestMatch(PREFIXES, target)?.prefix;

test('the longest prefix that ends with a segment takes a target', () => {
  for (const target of ['/api', '/api/', '/api/x', '/api?q', '/api/v20', '/api?/v2']) {
    assert.equal(ownerOf(target), '/api', target);
  }
  for (const target of ['/', '/apix', '/API', '/x/api', '/?/api', '*']) assert.equal(ownerOf(target), '', target);
  assert.equal(ownerOf('/api/v2/x'), '/api/v2');
  assert.equal(longestMatch(PREFIXES.slice(0, 2), '/x'), undefined);
});

test('a stripped target is a path with its query', () => {
  const targets = ['/api', '/api/', '/api?q=/a', '/api/a%2Fb?q'];
  assert.deepEqual(
    targets.map((target) => rewrittenTarget({ stripPrefix: true }, '/api', target)),
    ['/', '/', '/?q=/a', '/a%2Fb?q'],
  );
});

test('a prefix has one spelling', () => {
  for (const prefix of ['/api', '/a/b', '/.well-known/matrix', '/...']) assert.match(prefix, PREFIX);
  for (const prefix of ['', '/', 'api', '/api/', '/a//b', '/a/..', '/./a', '/a%20b', '/a?b', '/a;b', '/a\n']) {
    assert.doesNotMatch(prefix, PREFIX);
  }
});

test('dot segments are ambiguous, and so is whatever a lenient reading gives to another prefix', () => {
  const dots = [
    '/api/../x',
    '/x/../api',
    '/./api',
    '/api/..',
    '/api/%2e%2E/x',
    '/api/..%2fx',
    '/api/..;/x',
    '/a\\..\\b',
  ];
  const others = ['/%61pi', '/%2561pi', '/api%2Fx', '//api', '/api//v2', '/api;a/x', '/api\\x', '/api#x', '/api%3Fq'];
  for (const target of [...dots, ...others]) assert.ok(isAmbiguous(PREFIXES, target), target);
});

test('encoded characters, doubled slashes and dots that leave no doubt pass', () => {
  const paths = [
    '/caf%C3%A9',
    '/api/a%2Fb',
    '/api/x//y',
    '/fetch/https://a.org/',
    '/.env',
    '/a..b/...',
    '/100%',
    '/x;y',
  ];
  for (const target of [...paths, '/x?next=/../api', '*']) assert.ok(!isAmbiguous(PREFIXES, target), target);
});

test('no target of up to five pieces passes that a URL parser or a decoding server gives to another prefix', () => {
  const pieces = ['/', '/api', '/v2', 'api', '%61pi', '.', '%2e', '%2F', '\\', ';x', '#', 'x'];
  const readers = [
    (target: string) => new URL(target, 'http://host').pathname,
    (target: string) => posix.normalize(target),
    (target: string) => decodeURIComponent(target),
    (target: string) => posix.normalize(decodeURIComponent(target.replace(/;[^/]*/g, ''))),
  ];
  let targets = ['/'];
  for (let length = 2; length <= 5; length++) {
    targets = targets.flatMap((target) => pieces.map((piece) => target + piece));
    for (const target of targets) {
      if (beginsLikeHost(target) || isAmbiguous(PREFIXES, target)) continue;
      for (const read of readers) assert.equal(ownerOf(read(target)), ownerOf(target), target);
    }
  }
});
