import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { machineIdentity } from './identity.ts';

const card = (name: string, address: string, type = '0'): Record<string, string> => ({
  [`sys/class/net/${name}/device/vendor`]: '0x8086\n',
  [`sys/class/net/${name}/address`]: `${address}\n`,
  [`sys/class/net/${name}/addr_assign_type`]: `${type}\n`,
});
const DISK = { 'etc/machine-id': '4c4c4544\n' };

async function idsOf(t: TestContext, files: Record<string, string>): Promise<string[] | string> {
  const root = mkdtempSync(join(tmpdir(), 'idunn-identity-'));
  t.after(() => rmSync(root, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  const identity = await machineIdentity(root);
  return identity.ok ? identity.value.split(' ') : identity.refusal.code;
}

test('what changes from boot to boot is no part of an identity', async (t) => {
  const plain = await idsOf(t, { ...DISK, ...card('eth0', '52:54:00:00:00:01') });
  const bridge = { 'sys/class/net/br0/address': '02:42:00:00:00:07\n', 'sys/class/net/br0/addr_assign_type': '0\n' };
  const bonded = {
    ...card('ens3', '02:00:00:00:00:09', '3'),
    'sys/class/net/ens3/bonding_slave/perm_hwaddr': '52:54:00:00:00:01\n',
  };
  assert.deepEqual(await idsOf(t, { ...DISK, ...bonded, ...bridge, ...card('usb0', 'aa:00:00:00:00:02', '1') }), plain);
});

test('a disk in another machine shares no id; a machine with another card beside its own shares one', async (t) => {
  const [id = ''] = await idsOf(t, { ...DISK, ...card('eth0', '52:54:00:00:00:01') });
  const another = card('eth1', '52:54:00:00:00:02');
  assert.equal((await idsOf(t, { ...DISK, ...another })).includes(id), false);
  assert.equal((await idsOf(t, { ...DISK, ...another, ...card('eth0', '52:54:00:00:00:01') })).includes(id), true);
});

test('without hardware the machine id is enough; without both there is no identity', async (t) => {
  assert.notDeepEqual(await idsOf(t, DISK), await idsOf(t, { 'etc/machine-id': '99\n' }));
  assert.equal(await idsOf(t, {}), 'identity-unreadable');
});
