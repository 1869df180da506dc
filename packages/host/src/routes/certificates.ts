import { networkInterfaces } from 'node:os';
import type { AcmeDriver } from '@idunn/drivers';
import { ok } from '@idunn/kernel';
import { createLanes } from '@idunn/release';
import type { CertificatePort } from './port.ts';
import type { HostRouter } from './router.ts';

export function certificatePort(acme: AcmeDriver, router: HostRouter): CertificatePort & Pick<AcmeDriver, 'close'> {
  const inTurn = createLanes();
  return {
    ...acme,
    // On an agent an order outlives the daemon that asked for it, and the next daemon may ask again.
    order: (order) => inTurn(order.name, () => acme.order(order)),
    reload: async () => (router.isUsed() ? router.driver.reloadCertificates() : ok('reloaded')),
    async addresses() {
      try {
        const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
        return all.flatMap(({ internal, address }) => (internal || address.startsWith('fe80:') ? [] : address));
      } catch {
        return []; // A service manager may forbid netlink sockets.
      }
    },
  };
}
