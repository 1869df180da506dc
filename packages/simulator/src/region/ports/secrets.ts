import { removedSecrets, type SentSecrets, secretsToDrop, storedNames } from '@idunn/region';
import type { DaemonInstance } from '../world/daemon-instance.ts';

const EXCHANGE_EVERY_MS = 1_000;

/** The one secret of each service. Every machine's binding names it, and nobody edits those of the other machines. */
export const SECRET = 'token';

/** Exchanges the names of stored secrets with the bucket, using the real decisions. It draws no random numbers. */
export function exchangeSecrets(daemon: DaemonInstance): void {
  const { world, disk, name } = daemon.machine;
  for (const [service, { home }] of world.reachesBucket(daemon.machine) ? world.store.claims : []) {
    const local = disk.secrets.get(service) ?? { stored: new Set<string>(), known: null };
    disk.secrets.set(service, local);
    const inBucket = world.store.secrets.get(service);
    if (inBucket !== undefined && inBucket !== local.known) {
      const copies = local.known === null ? [] : storedNames(local.known);
      for (const dropped of secretsToDrop(inBucket, copies, [SECRET])) local.stored.delete(dropped);
      for (const received of storedNames(inBucket)) local.stored.add(received);
      local.known = inBucket;
    }

    // Every machine receives the secrets, but only the home sends them.
    if (home?.member !== name) continue;
    const secrets = [...local.stored].map((secretName) => ({ name: secretName, isStored: true }));
    const next: SentSecrets = { secrets, removed: removedSecrets(local.known ? [local.known] : [], [...local.stored]) };
    world.store.secrets.set(service, next);
    local.known = next;
  }
  daemon.after(EXCHANGE_EVERY_MS, () => exchangeSecrets(daemon));
}
