import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { digestBytes, type Outcome, ok, refusal, refused } from '@idunn/kernel';

/** A member record has room for so many ids. */
const IDS_LIMIT = 16;

const textOf = (file: string): Promise<string> =>
  readFile(file, 'utf8').then(
    (text) => text.replaceAll('\0', '').trim(),
    () => '',
  );

/**
 * One id for each part of the hardware that names itself: network cards, and the board of a small computer. Each is a
 * digest together with the installation's machine id, so a disk in another machine shares none with the original, and
 * a machine with one card replaced still shares some. Only what every user may read counts, so the DMI serials do not.
 * A machine without such a part has the machine id alone. `root` is for tests.
 */
export async function machineIdentity(root = '/'): Promise<Outcome<string>> {
  const machineId =
    (await textOf(join(root, 'etc/machine-id'))) || (await textOf(join(root, 'var/lib/dbus/machine-id')));
  const cards = await readdir(join(root, 'sys/class/net')).catch(() => []);
  const found = await Promise.all([
    textOf(join(root, 'sys/firmware/devicetree/base/serial-number')),
    ...cards.map((card) => burntInAddress(join(root, 'sys/class/net', card))),
  ]);
  const parts = [...new Set(found)].filter((part) => /[^0:]/.test(part));
  if (parts.length === 0 && machineId === '') {
    return refused(
      refusal('identity-unreadable', 'This machine has no /etc/machine-id, and no network card of its own.'),
    );
  }
  const ids = (parts.length === 0 ? [''] : parts).map((part) => digestBytes(`idunn machine\n${machineId}\n${part}`));
  return ok(
    ids
      .map((digest) => `hardware:${digest.slice(-16)}`)
      .sort()
      .slice(0, IDS_LIMIT)
      .join(' '),
  );
}

/** Empty for a virtual interface, and for an address that was made up at this boot or set by a program. */
async function burntInAddress(card: string): Promise<string> {
  if ((await readdir(join(card, 'device')).catch(() => null)) === null) return '';
  const isPermanent = (await textOf(join(card, 'addr_assign_type'))) === '0';
  return (await textOf(join(card, 'bonding_slave/perm_hwaddr'))) || (isPermanent ? textOf(join(card, 'address')) : '');
}
