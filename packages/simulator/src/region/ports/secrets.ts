import { removedSecrets, type SentSecrets, secretsToDrop, storedNames } from '@idunn/region';
import type { DaemonLife } from '../world/life.ts';

const EXCHANGE_EVERY_MS = 1_000;

/** The one secret of each service. Every machine's binding names it, and nobody edits those of the other machines. */
export const SECRET = 'token';

/** Exchanges the names of stored secrets with the bucket, using the real decisions. It draws no random numbers. */
export function exchangeSecrets(life: DaemonLife): void {
  const { world, disk, name } = life.machine;
  for (const [service, { home }] of world.reachesBucket(life.machine) ? world.store.claims : []) {
    const own = disk.secrets.get(service) ?? { stored: new Set<string>(), known: null };
    disk.secrets.set(service, own);
    const sent = world.store.secrets.get(service);
    if (sent !== undefined && sent !== own.known) {
      const copies = own.known === null ? [] : storedNames(own.known);
      for (const dropped of secretsToDrop(sent, copies, [SECRET])) own.stored.delete(dropped);
      for (const received of storedNames(sent)) own.stored.add(received);
      own.known = sent;
    }
    if (home?.member !== name) continue;
    const secrets = [...own.stored].map((one) => ({ name: one, isStored: true }));
    const next: SentSecrets = { secrets, removed: removedSecrets(own.known ? [own.known] : [], [...own.stored]) };
    world.store.secrets.set(service, next);
    own.known = next;
  }
  life.after(EXCHANGE_EVERY_MS, () => exchangeSecrets(life));
}
