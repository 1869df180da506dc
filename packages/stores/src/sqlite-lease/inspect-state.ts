import type { StateContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { OWN_FILES } from '@idunn/kernel/state-files';
import { leaseCarriers } from '@idunn/system/user/lease-carriers';
import { readClaimFile } from './claim-file.ts';
import { isRestoring } from './exchange.ts';
import { inspectDirectory, inspectStore } from './store-file.ts';

/**
 * Checks every store, and returns the ids of the existing databases that carry the lease row. Refuses during a restore,
 * or if a store is unfit, has a reserved name, or had a row and is missing. Creates nothing.
 */
export function inspectState(state: StateContract): Outcome<ReadonlySet<string>> {
  if (isRestoring(state))
    return refused(refusal('restore-unfinished', `A restore is exchanging the stores in ${state.root}.`));

  const existingIds = new Set<string>();
  const claim = readClaimFile(state.root);
  for (const store of state.stores) {
    if (store.path.startsWith(OWN_FILES)) {
      return refused(refusal('store-not-plain', `The store ${store.path}: its name is reserved for Idunn.`));
    }
    const inspect = store.kind === 'files' ? inspectDirectory : inspectStore;
    const inspected = inspect(state.root, store.path);
    if (!inspected.ok) return inspected;
  }

  for (const carrier of leaseCarriers(state)) {
    const inspected = inspectStore(state.root, carrier.path);
    if (!inspected.ok) return inspected;
    if (inspected.value === 'there') existingIds.add(carrier.id);
    else if (claim.kind === 'seen' && claim.value.stores.includes(carrier.id)) {
      return refused(refusal('store-missing', `The store ${carrier.id} of ${state.stateId} is missing.`));
    }
  }
  return ok(existingIds);
}
