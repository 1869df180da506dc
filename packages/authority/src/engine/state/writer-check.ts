import type { Plan } from '@idunn/config';
import { absent, type Evidence, seen, unknown } from '@idunn/kernel';
import { agreedPosition } from '../../decisions/checks/rows.ts';
import { furtherUpTo, replicaName } from '../../model/replica-name.ts';
import { loginState } from '../../model/replica-plan.ts';
import { machineFor } from '../../ports/engine-ports.ts';
import { scaleOf } from '../../records/scale.ts';
import { type EngineCore } from '../core.ts';

/**
 * Compares who can write to a target's PostgreSQL database with who should, and locks every other activation out (P2).
 * Returns what differed. A role can be open again after a failover to a standby that lacked the lock.
 */
export async function checkWriters(core: EngineCore, target: string, plan: Plan): Promise<Evidence<readonly string[]>> {
  const { lease, route } = machineFor(core.ports, target);
  const state = loginState(plan);
  if (state === null || lease.writers === undefined) return seen([]);
  const expected = await servingAtRest(core, target);
  if (expected === null) return unknown('a transaction may be opening or locking roles');
  const writers = await lease.writers(state);
  if (writers.kind !== 'seen') return writers;
  const strays = writers.value.filter((writer) => !expected.includes(writer));
  const missing = expected.filter((writer) => !writers.value.includes(writer));
  if (strays.length + missing.length === 0) return seen([]);

  // Restored records may be older than what serves. So nothing is locked out if the lease names another activation, and
  // a member of the route is never locked out (I7).
  if (agreedPosition(await lease.read(state))?.activation !== expected[0]) return unknown('another holds the lease');
  const served = plan.route === null ? absent : await route.read(plan.route.name);
  if (served.kind === 'unknown') return served;
  if ((await servingAtRest(core, target))?.join() !== expected.join()) return unknown('a transaction has begun');
  const differences = missing.map((writer) => `${writer} should serve, but cannot log in`);
  for (const stray of strays) {
    const serves = served.kind === 'seen' && served.value.members.some(({ activation }) => activation === stray);
    const locked = serves ? undefined : await lease.lockOut?.(state, stray, plan.deadlines.relinquishMs);
    differences.push(`${stray} is not live, and ${locked?.ok ? 'could write until Idunn locked it out' : 'can write'}`);
  }
  return seen(differences);
}

/** The admitted activation of each replica, in order. `null` unless all replicas are at rest. */
async function servingAtRest({ journal }: EngineCore, target: string): Promise<readonly string[] | null> {
  const read = async (replica: number) => (await journal.read('target', replicaName(target, replica)))?.value;
  const first = await read(1);
  const further = await Promise.all(furtherUpTo(scaleOf(first).highest).map(read));
  const records = [first, ...further].filter((record) => record !== undefined);
  const isBusy = records.some(
    (record) => record.queue.length + record.draining.length > 0 || record.restart || record.stranded,
  );
  return isBusy || !first?.admitted ? null : records.flatMap(({ admitted }) => admitted?.document.activation ?? []);
}
