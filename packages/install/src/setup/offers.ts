import { delimiter, join } from 'node:path';
import { exists } from '../system/write-once.ts';

/** A driver whose program is installed. `doctor` tests whether it works, once a binding names it. */
export interface DriverOffer {
  readonly driver: string;
  readonly program: string;
  /** The binding line that selects it. */
  readonly binding: string;
  readonly page: string;
}

const PLACES = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

const DRIVERS = [
  { driver: 'systemd', names: ['systemctl'], binding: 'workload.driver = "systemd"', page: 'systemd', root: true },
  { driver: 'container', names: ['podman', 'docker'], binding: 'workload.driver = "container"', page: 'containers' },
  { driver: 'nomad', names: ['nomad'], binding: 'workload.driver = "nomad"', page: 'nomad' },
  { driver: 'haproxy', names: ['haproxy'], binding: 'route.driver = "haproxy"', page: 'proxies' },
  { driver: 'nginx', names: ['nginx'], binding: 'route.driver = "nginx"', page: 'proxies' },
  { driver: 'nftables', names: ['nft'], binding: 'route.firewall = true', page: 'server', root: true },
];

export async function driverOffers(isRoot: boolean, path: string = PLACES): Promise<readonly DriverOffer[]> {
  const offers: DriverOffer[] = [];
  for (const { driver, names, binding, page } of DRIVERS.filter(({ root }) => isRoot || root !== true)) {
    const files = names.flatMap((name) => path.split(delimiter).map((place) => join(place, name)));
    const program = files[(await Promise.all(files.map((file) => exists(file)))).indexOf(true)];
    if (program !== undefined) offers.push({ driver, program, binding, page: `docs/guides/${page}.md` });
  }
  return offers;
}
