import { randomBytes } from 'node:crypto';
import { type Outcome, ok } from '@idunn/kernel';
import type { SecretGrant } from '@idunn/release';
import type { DaemonContext } from './context.ts';
import { admittedSecrets } from './replicas.ts';

/** Rails wants 64 characters, and Django 50. */
const GENERATED_BYTES = 32;
const IDUNN = { actor: 'idunn', tenant: 'local', reason: 'generated, because it had no value' };

/**
 * Stores a random value for each needed secret that is marked `generate` and has no value. Never regenerates a secret
 * that the admitted release started with: if that value is lost, an operator must decide.
 */
export async function generateSecrets(
  { fleet, secrets, store }: Pick<DaemonContext, 'fleet' | 'secrets' | 'store'>,
  target: string,
  needed: readonly SecretGrant[],
): Promise<Outcome<unknown>> {
  // The password of a server is needed by its app's plan, which may come first.
  const owned = needed.map((one) =>
    'storedFor' in one ? { ...one, owner: one.storedFor, name: one.storedAs ?? one.name } : { ...one, owner: target },
  );
  const marked = owned.filter(
    ({ owner, name, carriedFor }) =>
      fleet.last.fleet.bindings.get(owner)?.binding.secret[name]?.generate === true && carriedFor === undefined,
  );
  for (const [owner, own] of Map.groupBy(marked, (one) => one.owner)) {
    const used = await admittedSecrets(store, owner);
    const names = new Set(own.map(({ name }) => name).filter((name) => used.every((one) => one.name !== name)));
    const values = [...names].map((name) => ({
      name,
      bytes: Buffer.from(randomBytes(GENERATED_BYTES).toString('hex')),
    }));
    const added = values.length === 0 ? ok(null) : await secrets.add(owner, values, IDUNN);
    if (!added.ok) return added;
  }
  return ok(null);
}
