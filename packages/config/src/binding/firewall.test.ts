import assert from 'node:assert/strict';
import { test } from 'node:test';
import { change, docsExample, faultLines } from '../testing/documents.ts';
import { parseBinding } from './parse.ts';

const routed = (lines: string, host = '127.0.0.1'): string =>
  change(docsExample('binding'), '[route]', `[route]\n${lines}`).replace(/(?<=^listen = .*)127\.0\.0\.1/m, host);
const faults = (text: string): string => faultLines(parseBinding(text, 'binding.toml')).join('\n');

test('an allow needs an address that others reach, and no region', () => {
  for (const host of ['0.0.0.0', '::', '192.0.2.7']) assert.ok(parseBinding(routed('firewall = true', host), 'b').ok);
  for (const host of ['127.0.0.1', '::1', 'localhost', 'fe80::1%eth0']) {
    assert.match(faults(routed('firewall = true', host)), /an IP address that others reach/, host);
  }
  assert.match(faults(`${routed('firewall = true', '::')}\n[region]\n`), /only at its home/);
});

test('what a route driver cannot do is refused by name', () => {
  assert.match(faults(routed('configuration = "/etc/a.conf"')), /route\.configuration: with route\.driver = "router"/);
  assert.match(faults(routed('driver = "nginx-stream"')), /route\.protocol: .*it carries tcp/);
});
