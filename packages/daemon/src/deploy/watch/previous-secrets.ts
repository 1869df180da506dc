// Decides when the previous values of a service's secrets are no longer needed.

import { isDeepStrictEqual } from 'node:util';
import type { Admission, TargetRecord } from '@idunn/authority';
import type { SecretsStanding } from '@idunn/system';
import { replicaRecords } from '../../apps/secret-users.ts';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord, readServicePlan } from '../../core/records.ts';
import type { VersionSources } from './same-version.ts';

interface WatchFacts {
  readonly isWatched: boolean;
  readonly watchMs: number;
  readonly nowMs: number;
}

/**
 * Whether the values that the replicas run with are proven. A restart has no watch, and a watch may end early without a
 * verdict. So the processes must also have run for as long as a watch lasts. Pure.
 */
export function standingOf(
  records: readonly TargetRecord[],
  { isWatched, watchMs, nowMs }: WatchFacts,
): SecretsStanding {
  if (records.some(({ stranded }) => stranded !== null)) return 'unsettled';
  // A queued command may still need any previous value.
  const isBusy = records.some(({ queue, restart }) => queue.length > 0 || restart !== null);
  const since = records.flatMap(({ admitted }) => admitted?.runningSince.wallMs ?? []);
  const hasRun = since.length > 0 && nowMs >= Math.max(...since) + watchMs;
  return hasRun && !isBusy && !isWatched ? 'proven' : 'unproven';
}

/** Whether two admitted versions started with different values of a secret, as far as previous values show that. */
async function ranWithOtherSecrets(
  { store, secrets: { previous } }: Pick<DaemonContext, 'store' | 'secrets'>,
  one: Admission,
  other: Admission,
): Promise<boolean> {
  const plan = await readServicePlan(store, one.plan);
  if (plan === null) return false;
  const [first, second] = await Promise.all([one, other].map(({ transaction }) => previous.planFor(plan, transaction)));
  return !isDeepStrictEqual(first, second);
}

export const versionSources = (context: Pick<DaemonContext, 'store' | 'secrets'>): VersionSources => ({
  store: context.store,
  ranWithOtherSecrets: (earlier, later) => ranWithOtherSecrets(context, earlier, later),
});

/** Deletes the previous values that are no longer needed. Returns whether others only wait for a verdict. */
export async function tidyPreviousSecrets(
  { store, secrets: { previous }, machine }: Pick<DaemonContext, 'store' | 'secrets' | 'machine'>,
  target: string,
  { isWatched, watchMs }: { readonly isWatched: () => Promise<boolean>; readonly watchMs: number },
): Promise<boolean> {
  if (!(await previous.has(target))) return false;
  // The service has left for another member of its region, where a rotation would not delete these values.
  if ((await readRecord(store, 'target', target))?.down?.left) await previous.forgetAll(target);
  return previous.forgetUnused(target, async () => {
    const facts = { isWatched: await isWatched(), watchMs, nowMs: machine.clock.wallMs() };
    return standingOf(await replicaRecords(store, target), facts);
  });
}
