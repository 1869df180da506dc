import { z } from 'zod';
import { digestSchema, epochSchema, nameSchema, refusalSchema } from './words.ts';

const pathSchema = z.string().min(1).max(4_096);

/** A change of the state has begun, and no build was admitted on it yet. Only builds that fit may start. */
export const cutSchema = z.strictObject({
  transaction: nameSchema,
  from: nameSchema,
  to: nameSchema,
  /** Holds the state as it was at the fence. */
  backup: pathSchema,
  /** The plan that served then, and so opens the backup. */
  plan: digestSchema.nullable(),
  /** The change is complete; otherwise the state may be half migrated. */
  whole: z.boolean(),
  /** Programs between two schemas have begun and not ended. They never run on their own result. */
  once: z.literal(true).exactOptional(),
  /** Idunn has given up: what is where, and what leads on. */
  why: refusalSchema.exactOptional(),
});
export type OpenCut = z.infer<typeof cutSchema>;

/** The schemas that migrations have left behind, and the one that they led to. */
export const migratedSchema = z.strictObject({ left: z.array(nameSchema).max(64).readonly(), to: nameSchema });

/** What people are told of a deployment's migration. */
export const migrationViewSchema = z.strictObject({
  kind: z.enum(['migrate', 'fresh-root']),
  from: nameSchema,
  to: nameSchema,
  reversible: z.boolean(),
  /** Only the recipe's release command runs. */
  releaseCommand: z.literal(true).exactOptional(),
  /** The last one that was completed. `proven`: the candidate was Ready, and may have had traffic. */
  step: z.enum(['planned', 'rehearsed', 'backed-up', 'ran', 'migrated', 'proven', 'restored']),
  expectedGapMs: z.number().nullable(),
  tookMs: z.number().nullable(),
  backup: pathSchema.nullable(),
});
export type MigrationView = z.infer<typeof migrationViewSchema>;

export const migrationSchema = z.strictObject({
  ...migrationViewSchema.shape,
  /** Places in the plan's migrations, in the order in which they run. */
  migrations: z.array(z.int().nonnegative()).readonly(),
  /** The epoch of the single-use grant, durable with the handover's intent (I6). */
  epoch: epochSchema.exactOptional(),
  digest: nameSchema.exactOptional(),
  /** The target's cut before this one; it holds again if this backup comes back. */
  earlier: cutSchema.exactOptional(),
  /** The deployment is being undone. */
  failure: refusalSchema.exactOptional(),
  /** The failed candidate may have done work that a restore would drop. */
  served: z.literal(true).exactOptional(),
  /** The intent to restore: the epoch of the backup's new rows. */
  restoreEpoch: epochSchema.exactOptional(),
});
export type Migration = z.infer<typeof migrationSchema>;

export function migrationView(migration: Migration | undefined): { readonly migration?: MigrationView } {
  if (migration === undefined) return {};
  const { kind, from, to, reversible, step, expectedGapMs, tookMs, earlier } = migration;
  // A backup of a half-migrated state is no way back.
  const backup = earlier?.whole === false ? earlier.backup : migration.backup;
  const command = migration.releaseCommand === true ? ({ releaseCommand: true } as const) : {};
  return { migration: { kind, from, to, reversible, ...command, step, expectedGapMs, tookMs, backup } };
}
