// Says what a region tells a service's next home about the data.

import type { Plan } from '@idunn/config';
import type { DataVersion, MovedVersion } from '../../records/data-version.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { firstEpochOf } from '../region/home.ts';
import { awaitsDelivery } from '../state/judge.ts';
import { afterDeployment, asIfAborted } from './track.ts';
import { currentVersion, type DataRecords } from './version.ts';

const moved = ({ revision, migratedBy, lacks, breaks }: DataVersion): MovedVersion => ({
  revision,
  migratedBy,
  ...(lacks.length > 0 && { lacks }),
  ...(breaks !== undefined && { breaks }),
});

/**
 * The version of the data under `stamp`, or `null` during a migration or if this machine has recorded nothing about it.
 * A record from an earlier stay of the service is about other data. `running` is the transaction at the head of the
 * queue.
 */
export function versionToPassOn(
  records: DataRecords,
  stamp: number,
  running: TransactionRecord | null,
): MovedVersion | null {
  if (awaitsDelivery(records.target, firstEpochOf(stamp))) return null;
  // The migration may still be undone, and no other member takes the data until it is over (R10).
  if (records.target.cut !== undefined) return null;
  const version = currentVersion(records);
  if (version.revision === null && version.restore === undefined) return null;
  // A rollout may last for days, and a failover ends it without any record.
  return moved(running?.migration?.overlap === true ? asIfAborted(version, running) : version);
}

/**
 * The version that the data will have once the transaction has made `plan` live. A region stores it with the package,
 * because the home may die as soon as the claim names that package.
 */
export function versionOnceLive(records: DataRecords, tx: TransactionRecord, plan: Plan): MovedVersion | null {
  const isDeployment = tx.request.kind === 'up' || tx.request.kind === 'rollback';
  return isDeployment && plan.state !== null ? moved(afterDeployment(tx, currentVersion(records), plan)) : null;
}
