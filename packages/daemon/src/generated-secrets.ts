import { randomBytes } from 'node:crypto';
import { type Outcome, ok } from '@idunn/kernel';
import type { SecretGrant } from '@idunn/release';
import type { DaemonContext } from './context.ts';
import { admittedSecrets } from './replicas.ts';

/** Rails wants 64 characters, and Django 50. */
const GENERATED_BYTES = 32;
const IDUNN = { actor: 'idunn', tenant: 'local', reason: 'the binding says generate' };

/**
 * Stores a random value for each needed secret that is marked `generate` and has no value. Never regenerates a secret
 * that the admitted release started with: if that value is lost, an operator must decide.
 */
export async function generateSecrets(
  { fleet, secrets, store }: Pick<DaemonContext, 'fleet' | 'secrets' | 'store'>,
  target: string,
  needed: readonly SecretGrant[],
): Promise<Outcome<unknown>> {
  const tables = fleet.last.fleet.bindings.get(target)?.binding.secret ?? {};
  const marked = needed.filter(({ name, carriedFor }) => tables[name]?.generate === true && carriedFor === undefined);
  if (marked.length === 0) return ok(null);
  const used = await admittedSecrets(store, target);
  const names = new Set(marked.map(({ name }) => name).filter((name) => used.every((one) => one.name !== name)));
  const values = [...names].map((name) => ({ name, bytes: Buffer.from(randomBytes(GENERATED_BYTES).toString('hex')) }));
  return values.length === 0 ? ok(null) : secrets.add(target, values, IDUNN);
}
