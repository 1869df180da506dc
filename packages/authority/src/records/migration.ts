import { snapshotFindings } from '@idunn/config/traits';
import { z } from 'zod';
import { digestSchema, epochSchema, nameSchema, refusalSchema } from './fields.ts';

const pathSchema = z.string().min(1).max(4_096);

/**
 * A cut records that a change of the state has begun, and that no build has been admitted on the result yet. Meanwhile
 * only compatible builds may start.
 */
export const cutSchema = z.strictObject({
  transaction: nameSchema,
  from: nameSchema,
  to: nameSchema,
  /** The backup of the state as it was at the fence. */
  backup: pathSchema,
  /** The plan that was serving at the fence, and so can open the backup. */
  plan: digestSchema.nullable(),
  /** The change is complete; otherwise the state may be half migrated. */
  whole: z.boolean(),
  /** One-time migration programs have started and not finished. They never run again on their own output. */
  once: z.literal(true).exactOptional(),
  /** Set once Idunn has given up. Says where the state and its backup are, and how to recover. */
  why: refusalSchema.exactOptional(),
});
export type OpenCut = z.infer<typeof cutSchema>;

/** The schemas that migrations have moved away from, and the one that they reached. */
export const migratedSchema = z.strictObject({ left: z.array(nameSchema).max(64).readonly(), to: nameSchema });

/** The backup from before the latest breaking change of a PostgreSQL database, and the commit that served on it. */
export const beforeBreakSchema = z.strictObject({ backup: pathSchema, revision: nameSchema });

/** The most entries in a list of findings. If there are more, the last entry counts the rest. */
export const FINDINGS_LIMIT = 32;
const findings = z.array(z.string().max(1_000)).max(FINDINGS_LIMIT).readonly();

/**
 * The containers whose data the migration must convert, with the major versions of their database. If the two are
 * equal, the migration only rebuilds indexes.
 */
const upgrades = z.array(z.strictObject({ service: nameSchema, from: z.number(), to: z.number() })).readonly();

/** What a rehearsal found on a copy of a state whose every release is compared. */
export const databaseFindingsSchema = z.strictObject({
  /** The size of the tables that were copied with their rows, and the time for dump and load. */
  copiedBytes: z.number(),
  copyMs: z.number(),
  /** The tables that were copied without their rows. */
  leftOut: findings,
  /** The time of the migration programs on the copy. */
  migrationMs: z.number(),
  /** False only if the deployment is known to change nothing, so that it needs no backup. */
  changesState: z.boolean(),
  /** Each change of the schema, such as `adds shop_order.coupon`. */
  changes: findings,
  /** Why the old build would fail after these changes. Empty if no cause was found. */
  breaksOld: findings,
  /** The changes since this build was first deployed that would make it fail, as in a rollback. */
  breaksNew: findings,
  /** Why two builds cannot run side by side this time, such as a database that is not in WAL mode. */
  unshared: z.string().max(1_000).exactOptional(),
  /** Why nothing could be tried on the copy, so that the other findings say nothing. */
  untried: z.string().max(1_000).exactOptional(),
  /** Only for a snapshot step. `leftOut` then names containers, and `changes` what was written. */
  containers: z
    .strictObject({
      replaced: findings,
      /** The changed containers that were left out. */
      missed: findings.exactOptional(),
      notes: findings,
      hasOldSurvived: z.boolean(),
      movesFrom: nameSchema.exactOptional(),
      upgrades: upgrades.exactOptional(),
    })
    .exactOptional(),
});
export type DatabaseFindings = z.infer<typeof databaseFindingsSchema>;

/** The view of a deployment's migration that is shown to users. */
export const migrationViewSchema = z.strictObject({
  kind: z.enum(['migrate', 'fresh-root']),
  from: nameSchema,
  to: nameSchema,
  reversible: z.boolean(),
  /** Only the recipe's release command runs. */
  releaseCommand: z.literal(true).exactOptional(),
  /** That command changed nothing on the copy, so it does not run on the live data. */
  commandSkipped: z.literal(true).exactOptional(),
  /** The last completed step. `proven`: the candidate was Ready, and may have had traffic. */
  step: z.enum(['planned', 'rehearsed', 'backed-up', 'ran', 'migrated', 'proven', 'restored']),
  expectedGapMs: z.number().nullable(),
  tookMs: z.number().nullable(),
  backup: pathSchema.nullable(),
  database: databaseFindingsSchema.exactOptional(),
  /** The incumbent serves during the migration and the candidate's start. Decided after the rehearsal. */
  overlap: z.literal(true).exactOptional(),
});
export type MigrationView = z.infer<typeof migrationViewSchema>;

export const migrationSchema = z.strictObject({
  ...migrationViewSchema.shape,
  /** Indexes into the plan's migrations, in run order. */
  migrations: z.array(z.int().nonnegative()).readonly(),
  /** The epoch of the single-use grant, durable with the handover's intent (I6). */
  epoch: epochSchema.exactOptional(),
  digest: nameSchema.exactOptional(),
  /** Idunn takes no backup and restores none: the rehearsal changed nothing, or the disk has no room for one. */
  withoutBackup: z.literal(true).exactOptional(),
  /** Processes that are unchanged in the new build keep running and writing, so Idunn restores nothing (P6). */
  keepsUnchanged: z.literal(true).exactOptional(),
  /** The migration needs no backup and has nothing to run, so an ordinary handover follows the rehearsal. */
  skipped: z.literal(true).exactOptional(),
  /** The target's previous cut. It applies again if this backup is restored. */
  earlier: cutSchema.exactOptional(),
  /** The deployment is being undone. */
  failure: refusalSchema.exactOptional(),
  /** The failed candidate may have done work that a restore would drop. */
  served: z.literal(true).exactOptional(),
  /** The intent to restore: the epoch of the backup's new rows. */
  restoreEpoch: epochSchema.exactOptional(),
});
export type Migration = z.infer<typeof migrationSchema>;

/** The transaction's migration, if it runs after the fence. The candidate then starts inside the handover. */
export const fencedMigration = ({ migration }: { readonly migration?: Migration }): Migration | undefined =>
  migration?.overlap || migration?.skipped ? undefined : migration;

/** The candidate waits at its gate, and then starts while the incumbent's routed process still serves. */
export const overlapsAfterGrant = ({ migration }: { readonly migration?: Migration }): boolean =>
  migration?.overlap === true && migration.keepsUnchanged === true;

export const breaksIncumbent = ({ database }: Migration): boolean => (database?.breaksOld.length ?? 0) > 0;

/** Whether a migration converts data only by rebuilding indexes. A rollback can rebuild them for the old version. */
export const onlyReindexes = (database?: {
  readonly containers?: { readonly upgrades?: readonly { readonly from: number; readonly to: number }[] };
}): boolean => snapshotFindings({ database })?.upgrades?.every(({ from, to }) => from === to) === true;

/** The program outside Idunn whose data and ports this first deployment takes over. */
export const movesFrom = (migration: Pick<Migration, 'database'> | undefined): string | undefined =>
  snapshotFindings(migration)?.movesFrom;

export function migrationView(migration: Migration | undefined): { readonly migration?: MigrationView } {
  if (migration === undefined) return {};
  const { kind, from, to, reversible, step, expectedGapMs, tookMs, earlier, database, overlap } = migration;
  // A backup of a half-migrated state is useless for recovery, so show the earlier backup.
  const backup = earlier?.whole === false ? earlier.backup : migration.backup;
  const { releaseCommand, commandSkipped } = migration;
  const command = { ...(releaseCommand && { releaseCommand }), ...(commandSkipped && { commandSkipped }) };
  const findings = { ...(database && { database }), ...(overlap && { overlap }) };
  return { migration: { kind, from, to, reversible, ...command, step, expectedGapMs, tookMs, backup, ...findings } };
}
