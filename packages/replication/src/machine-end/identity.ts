import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { digestBytes, type Outcome, ok, refusal, refused } from '@idunn/kernel';

/** Maximum number of ids in a member record. */
const IDS_LIMIT = 16;

const readOrEmpty = (file: string): Promise<string> =>
  readFile(file, 'utf8').then(
    (text) => text.replaceAll('\0', '').trim(),
    () => '',
  );

/**
 * One id for each hardware part with an identifier: network cards, and the board of a single-board computer. Each id is
 * hashed with the installation's machine id. So the same disk in another machine shares no id, while a machine with one
 * replaced card still shares some. DMI serials are not used, because not every user can read them. Without such a part,
 * only the machine id is used. `root` is for tests.
 */
export async function machineIdentity(root = '/'): Promise<Outcome<string>> {
  const machineId =
    (await readOrEmpty(join(root, 'etc/machine-id'))) || (await readOrEmpty(join(root, 'var/lib/dbus/machine-id')));
  const cards = await readdir(join(root, 'sys/class/net')).catch(() => []);
  const hardwareIds = await Promise.all([
    readOrEmpty(join(root, 'sys/firmware/devicetree/base/serial-number')),
    ...cards.map((card) => burntInAddress(join(root, 'sys/class/net', card))),
  ]);
  const parts = [...new Set(hardwareIds)].filter((part) => /[^0:]/.test(part));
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

/**
 * A card's permanent hardware address. Empty for a virtual interface, and for an address generated at boot or set by a
 * program.
 */
async function burntInAddress(card: string): Promise<string> {
  if ((await readdir(join(card, 'device')).catch(() => null)) === null) return '';
  const isPermanent = (await readOrEmpty(join(card, 'addr_assign_type'))) === '0';
  return (
    (await readOrEmpty(join(card, 'bonding_slave/perm_hwaddr'))) ||
    (isPermanent ? readOrEmpty(join(card, 'address')) : '')
  );
}
