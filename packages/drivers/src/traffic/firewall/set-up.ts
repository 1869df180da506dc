// Tells whether a machine has a firewall, from the files that every user can see.
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

/** What `systemctl enable` makes for the services that load rules at a boot. */
const ENABLED_UNITS = [
  'multi-user.target.wants/firewalld.service',
  'multi-user.target.wants/netfilter-persistent.service',
  'multi-user.target.wants/iptables.service',
  'multi-user.target.wants/nftables.service',
  'sysinit.target.wants/nftables.service',
];

/** Ubuntu enables the unit of ufw on every machine, so its own setting decides. */
export async function isFirewallSetUp(etc = '/etc'): Promise<boolean> {
  const ufw = await readFile(join(etc, 'ufw/ufw.conf'), 'utf8').catch(() => '');
  return /^ENABLED=yes/m.test(ufw) || ENABLED_UNITS.some((unit) => existsSync(join(etc, 'systemd/system', unit)));
}
