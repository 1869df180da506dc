import { type StateContract, traitsOf } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { arrivedVersion, asOf } from '../../decisions/data-version/version.ts';
import { firstEpochOf } from '../../decisions/region/home.ts';
import { awaitsDelivery } from '../../decisions/state/judge.ts';
import { machineFor } from '../../ports/engine-ports.ts';
import type { MovedVersion } from '../../records/data-version.ts';
import { onDuty } from '../../records/target.ts';
import { INTAKE_ATTEMPTS, type IntakeContext } from '../intake/intake.ts';
import { put } from '../journal.ts';
import { whyUnread } from '../state/state-check.ts';

/**
 * Records delivered data as the known state (I15). A service that is down moves without an arrival, and may not start
 * for months. A repeat writes nothing.
 */
export async function recordDelivery(
  { ports, journal }: IntakeContext,
  target: string,
  stamp: number,
  state: StateContract,
): Promise<Outcome<'recorded'>> {
  const { lease } = machineFor(ports, target);
  for (let attempt = 0; attempt < INTAKE_ATTEMPTS; attempt += 1) {
    const stored = await journal.read('target', target);
    if (stored === null || !awaitsDelivery(stored.value, firstEpochOf(stamp))) return ok('recorded');
    // Adopt a database server's lease row now. Until the row has this stamp, the server refuses this machine's
    // commands, such as a restore.
    const isIdle = stored.value.queue.length === 0 && stored.value.cut === undefined;
    const adopted = isIdle && traitsOf(state).isFencedByLogin ? await lease.adopt?.(state, firstEpochOf(stamp)) : null;
    // A missing database does not fail the delivery. Only a restore or `--new-state` replaces it, and both wait until
    // the delivery is over.
    if (adopted?.ok === false) return adopted.refusal.code === 'store-missing' ? ok('recorded') : adopted;

    const root = await lease.look?.(state);
    if (root?.kind === 'unknown') return refused(whyUnread(state, root.because));
    // A root without stores may be a bare mount point, which must not become the known state.
    if (root?.kind !== 'seen' || !root.value.hasStores || lease.mark === undefined) return ok('recorded');
    const marked = await lease.mark(state, 'accept');
    if (!marked.ok) return marked;
    const next = { ...stored.value, state: { id: marked.value, stamp } };
    const result = await journal.commit([put('target', target, next, stored.generation)], []);
    if (result.kind === 'unknown') return refused(refusal('intake-uncertain', result.because));
    if (result.kind === 'committed') return ok('recorded');
  }
  return refused(refusal('intake-uncertain', `The state of ${target} met ${INTAKE_ATTEMPTS} conflicts.`));
}

/** Records the version of delivered data, so that the next deployment runs no older migration on it. */
export async function recordDeliveredVersion(
  { journal }: IntakeContext,
  target: string,
  moved: MovedVersion | undefined,
): Promise<Outcome<'recorded'>> {
  const stored = await journal.read('target', target);
  if (stored === null || onDuty(stored.value) !== null) return ok('recorded');
  const version = arrivedVersion(moved);
  const record = { schema: 'idunn.data-version/v1', target, asOf: asOf(stored.value), version } as const;
  const result = await journal.commit([put('data-version', target, record)], []);
  return result.kind === 'unknown' ? refused(refusal('intake-uncertain', result.because)) : ok('recorded');
}
