import assert from 'node:assert/strict';
import { test } from 'node:test';
import { change, docsExample, refusalOf } from '../testing/documents.ts';
import { parseBinding } from './parse.ts';

for (const grant of ['network = "none"', 'devices = ["/dev/kvm"]', 'mount = [{ source = "/a", destination = "/a" }]']) {
  test(`the process driver refuses ${grant}, and names a driver that has it`, () => {
    const text = change(docsExample('binding'), '[endpoint]', `[workload]\n${grant}\n[endpoint]`);
    const { code, reason } = refusalOf(parseBinding(text, 'binding.toml'));
    assert.equal(code, 'driver-cannot-confine');
    assert.match(reason, /driver "process" cannot give it; choose "(?:systemd|container)"/);
  });
}
