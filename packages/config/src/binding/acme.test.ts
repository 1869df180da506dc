import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseFleet } from '../fleet/parse.ts';
import { compileRoute } from '../plan/route.ts';
import { binding, change, docsExample, faultLines, valueOf } from '../testing/documents.ts';
import { parseBinding } from './parse.ts';

const LISTEN = 'listen = { host = "127.0.0.1", port = 8080 }';
const routed = (route: string, tls = 'acme = true'): string =>
  change(docsExample('binding'), LISTEN, `${LISTEN}\n${route}\n[route.tls]\n${tls}\n`);
const faults = (text: string): string => faultLines(parseBinding(text, 'binding.toml')).join('\n');
const NAMES = 'names = ["a.example.org"]';

test('the contract of a route with ACME names no file', () => {
  assert.deepEqual(compileRoute(binding(routed(NAMES)), 'http')?.tls, { certificates: [], acme: true });
});

test('what ACME cannot prove is refused with the reason', () => {
  assert.match(
    faults(routed('names = ["*.example.org"]')),
    /\*\.example\.org is a wildcard; with acme = true list each name/,
  );
  assert.match(faults(routed('names = ["192.0.2.1"]')), /192\.0\.2\.1 is an address/);
  assert.match(faults(routed('')), /ACME needs the host names/);
  assert.match(faults(routed(`${NAMES}\nprotocol = "tcp"`)), /only an http route/);
});

test('TLS has both files or ACME', () => {
  assert.match(faults(routed(NAMES, 'acme = true\nkey = "/a.key"')), /route\.tls\.key: with acme = true/);
  assert.match(faults(routed(NAMES, 'acme = false\nkey = "/a.key"')), /missing-field route\.tls\.certificate/);
});

test('a fleet names an https directory and agrees to its terms', () => {
  const fleet = (acme: string) => parseFleet(`schema = "idunn.fleet/v1"\nid = "home"\n[acme]\n${acme}`, 'fleet.toml');
  const DIRECTORY = 'directory = "https://ca.example/dir"\n';
  assert.equal(valueOf(fleet(`${DIRECTORY}agree_to_terms = true`)).fleet.acme?.directory, 'https://ca.example/dir');
  assert.match(faultLines(fleet(DIRECTORY)).join(), /agree_to_terms/);
  assert.match(faultLines(fleet(`${DIRECTORY}agree_to_terms = false`)).join(), /terms of service/);
  assert.match(faultLines(fleet('directory = "http://ca.example/dir"\nagree_to_terms = true')).join(), /https URL/);
});
