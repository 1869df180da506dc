import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { type Refusal, refusal } from '@idunn/kernel';
import type { StateContract } from '@idunn/release';
import type { Drivers } from '../drivers.ts';
import type { Ground } from '../ground.ts';

/**
 * Why a target's state must not be deleted with it; `null` if it may. A renamed or moved service goes on with the same
 * state under another binding or another owner claim.
 */
export async function whyNotDeletable(
  { fleet }: Ground,
  { lease }: Pick<Drivers, 'lease'>,
  target: string,
  state: StateContract,
): Promise<Refusal | null> {
  const { id, bindings } = (await fleet.read()).fleet;
  const own = await directoryOf(state.root);
  for (const [other, { binding }] of bindings) {
    if (other === target || binding.state === undefined) continue;
    const theirs = await directoryOf(binding.state.root);
    if (theirs.startsWith(own) || own.startsWith(theirs)) {
      return refusal('state-not-deletable', `The binding of ${other} names ${binding.state.root} as its state root.`);
    }
  }
  const claim = await lease.readClaim(state);
  if (claim.kind === 'unknown') return refusal('claim-unreadable', `The owner claim: ${claim.because}.`);
  if (claim.kind === 'absent' || (claim.value.fleet === id && claim.value.target === target)) return null;
  return refusal('state-not-deletable', `${state.root} belongs to ${claim.value.fleet}/${claim.value.target}.`);
}

const directoryOf = async (path: string): Promise<string> => join(await realpath(path).catch(() => path), '/');
