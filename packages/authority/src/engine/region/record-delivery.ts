import { type StateContract, traitsOf } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { firstEpochOf } from '../../decisions/region/home.ts';
import { awaitsDelivery } from '../../decisions/state/judge.ts';
import { machineFor } from '../../ports/engine-ports.ts';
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
    const held = await journal.read('target', target);
    if (held === null || !awaitsDelivery(held.value, firstEpochOf(stamp))) return ok('recorded');
    // Adopt a database server's lease row now. Until the row has this stamp, the server refuses this machine's
    // commands, such as a restore.
    const isIdle = held.value.queue.length === 0 && held.value.cut === undefined;
    const adopted = isIdle && traitsOf(state).isFencedByLogin ? await lease.adopt?.(state, firstEpochOf(stamp)) : null;
    // A missing database does not fail the delivery. Only a restore or `--new-state` replaces it, and both wait until
    // the delivery is over.
    if (adopted?.ok === false) return adopted.refusal.code === 'store-missing' ? ok('recorded') : adopted;
    const found = await lease.look?.(state);
    if (found?.kind === 'unknown') return refused(whyUnread(state, found.because));
    // A root without stores may be a bare mount point, which must not become the known state.
    if (found?.kind !== 'seen' || !found.value.hasStores || lease.mark === undefined) return ok('recorded');
    const marked = await lease.mark(state, 'accept');
    if (!marked.ok) return marked;
    const next = { ...held.value, state: { id: marked.value, stamp } };
    const result = await journal.commit([put('target', target, next, held.generation)], []);
    if (result.kind === 'unknown') return refused(refusal('intake-uncertain', result.because));
    if (result.kind === 'committed') return ok('recorded');
  }
  return refused(refusal('intake-uncertain', `The state of ${target} met ${INTAKE_ATTEMPTS} conflicts.`));
}
