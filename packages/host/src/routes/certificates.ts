import { networkInterfaces } from 'node:os';
import type { AcmeDriver } from '@idunn/drivers';
import { type KeyFile, ok, openBox, sealBox } from '@idunn/kernel';
import { createLanes } from '@idunn/release';
import type { CertificatePort } from './port.ts';
import type { HostRouter } from './router.ts';

export function certificatePort(
  acme: AcmeDriver,
  router: HostRouter,
  key: KeyFile,
): CertificatePort & Pick<AcmeDriver, 'close'> {
  const inTurn = createLanes();
  return {
    ...acme,
    // Orders for one name run one at a time. On an agent, an order outlives the daemon that asked for it, and the next
    // daemon may ask again.
    order: (order) => inTurn(order.name, () => acme.order(order)),
    async send(name, recipient) {
      const text = await acme.text(name);
      return text === null ? null : sealBox(recipient, text);
    },
    async receive(name, box) {
      const text = openBox(key.record.publicKey, key.signingKey.privateKey, box);
      return text !== null && acme.take(name, text);
    },
    reload: async () => (router.isUsed() ? router.driver.reloadCertificates() : ok('reloaded')),
    addresses: async () => ownAddresses(),
  };
}

/** The machine's addresses other than loopback. */
export function ownAddresses(): readonly string[] {
  try {
    const allAddresses = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
    return allAddresses.flatMap(({ internal, address }) => (internal || address.startsWith('fe80:') ? [] : address));
  } catch {
    return []; // A service manager may forbid netlink sockets.
  }
}
