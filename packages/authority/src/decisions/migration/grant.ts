import { type Plan, snapshotFindings } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { grantIdOf, type MigrationEnd } from '../../ports/migration-port.ts';
import type { Migration } from '../../records/migration.ts';
import type { Deployable } from '../../records/replica.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { nextLookMs } from '../steps/deadline.ts';
import { selfEndingWait, wait } from '../steps/decision.ts';
import type { MigrationAsks } from '../steps/effects.ts';
import { type DeployEvidence, isRunning } from '../steps/evidence.ts';
import { ask, retryAfter, retryAtMs, type Steps } from '../steps/steps.ts';
import { keepsSchema, named } from './choose.ts';

/** The single-use grant. The record binds it to source, release, schema, epoch and incarnation. */
export function grantFor(tx: TransactionRecord, subject: Deployable, plan: Plan, migration: Migration): MigrationAsks {
  const { from, migrations, epoch, overlap, withoutBackup } = migration;
  if (epoch === undefined) throw new Error('a migration is granted only by its intent');
  const upgrades = snapshotFindings(migration)?.upgrades?.map(({ service }) => service);
  const grant = {
    subject,
    from,
    migrations,
    id: grantIdOf(tx.id),
    epoch,
    keepsSchema: keepsSchema(plan, migration),
    ...(upgrades && { upgrades }),
  };
  return { ...grant, ...(overlap && { overlap }), ...(withoutBackup && { withoutBackup }) };
}

/** Revokes the grant and waits until its processes are gone. Returns `null` if the grant was never used (I10). */
export function* revokeGrant(e: DeployEvidence, grant: MigrationAsks): Steps<MigrationEnd | null> {
  const effect = { kind: 'revoke-migration', ...grant } as const;
  const answered = yield* ask(e, effect);
  const what = 'every process of the migration to be gone';
  if (!answered.outcome.ok) {
    const later = { wakeAtMs: retryAtMs(answered), incident: 'fence-not-proven' } as const;
    return yield retryAfter(e, effect, wait(`${what}: ${answered.outcome.refusal.reason}`, 'idunn doctor', later));
  }
  if (isRunning(e, { kind: 'migrate', ...grant }))
    yield selfEndingWait(what, 'it ends by itself', { wakeAtMs: nextLookMs(e) });
  return answered.outcome.value;
}

export function failedRun(migration: Migration, { outcome, detail }: MigrationEnd): Refusal {
  const how = outcome === 'failed' ? 'failed' : 'was interrupted';
  const advice = outcome === 'failed' ? {} : { remedy: 'Run idunn up again.' };
  return refusal('migration-failed', `The run of ${named(migration)} ${how}: ${detail}`, advice);
}
