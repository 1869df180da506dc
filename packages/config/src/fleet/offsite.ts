import { z } from 'zod';
import { cronExpression, positive, target, timeZone } from '../document/fields.ts';
import { type Schedule, scheduleWarnings } from '../schedule/schedule.ts';
import { type BucketAccess, bucketAccess, bucketFields, hasOneCredential, ONE_CREDENTIAL } from './bucket.ts';

/** The `[offsite]` of fleet.toml. */
export interface OffsiteSettings extends BucketAccess {
  /** Public age keys. The secret key of any one of them decrypts a backup. */
  readonly recipients: readonly string[];
  /** The schedule for the fleet's own backup, and for targets without their own schedule. */
  readonly schedule: Schedule;
  readonly keepDays: number;
  /** Targets whose data stays on this machine. */
  readonly exclude: readonly string[];
}

const recipient = z.string().regex(/^age1[a-z0-9]{58,4000}$/, 'a public age key, which begins with age1');

export const offsiteTable = z
  .strictObject({
    ...bucketFields,
    recipients: z.array(recipient).min(1).max(16),
    schedule: cronExpression.default('0 3 * * *'),
    time_zone: timeZone,
    keep_days: positive(3_650).default(30),
    exclude: z.array(target).max(10_000).default([]),
  })
  .refine(hasOneCredential, ONE_CREDENTIAL)
  // An ambiguous schedule is an error here. No earlier release accepted one, and no plan would show a warning.
  .superRefine(({ schedule: cron, time_zone: zone }, context) => {
    for (const warning of scheduleWarnings({ cron, timeZone: zone })) context.addIssue(warning.replace(/\.$/, ''));
  });

export const offsiteSettings = (table: z.infer<typeof offsiteTable>): OffsiteSettings => ({
  ...bucketAccess(table),
  recipients: table.recipients,
  schedule: { cron: table.schedule, timeZone: table.time_zone },
  keepDays: table.keep_days,
  exclude: table.exclude,
});
