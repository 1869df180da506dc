import type { AnyPlan } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import type { HomeStanding, StateSchemas } from '../../ports/home-port.ts';
import { onDuty, type TargetRecord } from '../../records/target.ts';

/** The first epoch of a stamp is the stamp multiplied by this number, so epochs rise across machines too (I5). */
const EPOCHS_PER_STAMP = 1_000_000;

export const firstEpochOf = (stamp: number): number => stamp * EPOCHS_PER_STAMP;

export const stampOfEpoch = (epoch: number): number => Math.floor(epoch / EPOCHS_PER_STAMP);

export const leastEpoch = (home: HomeStanding | undefined): number =>
  home !== undefined && 'stamp' in home ? firstEpochOf(home.stamp) : 0;

/**
 * Whether a later home of the service granted this epoch. Only a lease row in a database server can show such an epoch,
 * because both machines share that row.
 */
export const isOfLaterHome = (home: HomeStanding | undefined, epoch: number): boolean =>
  home !== undefined && 'stamp' in home && stampOfEpoch(epoch) > home.stamp;

/** What the claim says about data that came from another machine, until this machine has taken over its lease. */
export const arrivedSchemas = (target: TargetRecord, home: HomeStanding | undefined): StateSchemas | undefined =>
  onDuty(target) === null && leastEpoch(home) > target.highestEpoch ? claimedSchemas(home) : undefined;

export const claimedSchemas = (home: HomeStanding | undefined): StateSchemas | undefined =>
  home !== undefined && 'stamp' in home ? home.schemas : undefined;

/**
 * Copies the earlier homes' migrations from the claim, so that an older build here does not mistake the migrated state
 * for its own schema.
 */
export function inheritedMigrations(home: HomeStanding | undefined): Pick<TargetRecord, 'migrated'> {
  const schemas = claimedSchemas(home);
  return schemas?.left.length ? { migrated: { left: schemas.left, to: schemas.current } } : {};
}

export const whyRestoredElsewhere = (home: HomeStanding | undefined): Refusal | null =>
  (home?.kind === 'elsewhere' && home.restored) || null;

export const isRegional = (plan: AnyPlan | null | undefined): boolean => plan?.region !== undefined;

/**
 * Why an operator's command cannot continue on this machine (R1), or `null` if it can. `regional`: the command concerns
 * a regional plan.
 */
export function whyNotHome(target: string, home: HomeStanding | undefined, regional: boolean): Refusal | null {
  switch (home?.kind) {
    case 'here':
    case 'unclaimed':
      return null;
    case 'elsewhere':
      return home.restored ?? elsewhere(target, home.machine);
    case 'moving':
      return refusal('service-moving', `${target} is arriving on this machine or leaving it.`);
    case 'unknown':
      return regional ? refusal('home-unknown', `The claim of ${target} is not read: ${home.because}.`) : null;
    case undefined:
      return regional ? refusal('region-missing', `${target} belongs to a region, and this machine is in none.`) : null;
  }
}

/**
 * Why a plan may not be granted, restarted or joined on this machine, or `null` if it may. This requires holding the
 * claim.
 */
export function whyNotClaimed(target: string, home: HomeStanding | undefined, plan: AnyPlan | null): Refusal | null {
  if (!isRegional(plan)) return whyRestoredElsewhere(home);
  if (home?.kind !== 'unclaimed') return whyNotHome(target, home, true);
  const remedy = `Run idunn restart ${target}, which claims it for this machine.`;
  return refusal('home-unknown', `No claim of ${target} is known.`, { remedy });
}

function elsewhere(target: string, machine: string | null): Refusal {
  if (machine === null) {
    const remedy = 'Wait until idunn status shows its new machine, and run the command there.';
    return refusal('service-elsewhere', `${target} is between two machines.`, { remedy });
  }
  const remedy = `Run the command on ${machine}, or move the service with idunn move ${target} MACHINE.`;
  return refusal('service-elsewhere', `${target} is on ${machine}.`, { remedy, detail: { machine } });
}
