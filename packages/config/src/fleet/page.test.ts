import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseFleet } from './parse.ts';

const isTaken = (...lines: string[]): boolean =>
  parseFleet(['schema = "idunn.fleet/v1"', 'id = "home"', '[page]', ...lines].join('\n'), 'fleet.toml').ok;
const at = (host: string): string => `listen = { host = "${host}", port = 7900 }`;
const ORIGIN = 'origin = "https://idunn.example.org"';
const PAIR = ['cert_file = "/a.pem"', 'key_file = "/a.key"'];

test('the page leaves loopback only under an https origin', () => {
  for (const host of ['127.0.0.1', '::1']) assert.ok(isTaken(at(host)), host);
  for (const host of ['0.0.0.0', '::', '192.0.2.1']) {
    assert.deepEqual([isTaken(at(host)), isTaken(at(host), ORIGIN)], [false, true], host);
  }
  assert.ok(!isTaken(at('127.example.org')));
  assert.ok(!isTaken(at('0.0.0.0'), 'origin = "http://idunn.example.org"'));
  assert.ok(!isTaken(at('0.0.0.0'), 'origin = "https://example.org/idunn"'));
});

test('TLS needs both files and the origin', () => {
  assert.ok(isTaken(at('0.0.0.0'), ORIGIN, ...PAIR));
  assert.ok(!isTaken(at('0.0.0.0'), ORIGIN, ...PAIR.slice(1)));
  assert.ok(!isTaken(at('127.0.0.1'), ...PAIR));
});

test('an origin is read as a browser reads it', () => {
  for (const origin of ['https:/idunn.example.org', 'https:idunn.example.org']) {
    assert.ok(isTaken(at('0.0.0.0'), `origin = "${origin}"`), origin);
  }
  assert.ok(!isTaken(at('0.0.0.0'), 'origin = "idunn.example.org"'));
});
