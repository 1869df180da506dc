import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { isFirewallSetUp } from './set-up.ts';

test('a firewall counts as set up once it is enabled, and not when it is only installed', async () => {
  for (const [path, text, expected] of [
    ['ufw/ufw.conf', '# Set to yes\nENABLED=no\n', false],
    ['nftables.conf', 'flush ruleset\n', false],
    ['ufw/ufw.conf', '# Set to yes\nENABLED=yes\n', true],
    ['systemd/system/multi-user.target.wants/firewalld.service', '', true],
  ] as const) {
    using etc = mkdtempDisposableSync(join(tmpdir(), 'idunn-etc-'));
    mkdirSync(dirname(join(etc.path, path)), { recursive: true });
    writeFileSync(join(etc.path, path), text);
    assert.equal(await isFirewallSetUp(etc.path), expected, path);
  }
});
