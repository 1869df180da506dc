import { z } from 'zod';
import { cronExpression, positive, target, timeZone } from '../document/fields.ts';
import { type Schedule, scheduleWarnings } from '../schedule/schedule.ts';
import { type BucketAccess, bucketAccess, bucketFields, hasOneCredential, ONE_CREDENTIAL } from './bucket.ts';

/** The `[offsite]` of fleet.toml. */
export interface OffsiteSettings extends Omit<BucketAccess, 'credentials'> {
  /** A private ssh key for SFTP, and `null` for a folder. */
  readonly credentials: BucketAccess['credentials'] | null;
  readonly format: 'age' | 'restic';
  /** Public age keys. The secret key of any one of them decrypts a backup. */
  readonly recipients: readonly string[];
  /** The schedule for the fleet's own backup, and for targets without their own schedule. */
  readonly schedule: Schedule;
  readonly keepDays: number;
  /** Targets whose data stays on this machine. */
  readonly exclude: readonly string[];
}

/** What the `bucket` of `[offsite]` names. */
export const placeKindOf = (url: string): 's3' | 'sftp' | 'folder' =>
  url.startsWith('/') ? 'folder' : url.startsWith('sftp:') ? 'sftp' : 's3';

const place = z
  .string()
  .max(2_048)
  .regex(
    /^(?:[^\s@#]+|(?:\/|sftp:).*)$/,
    'a URL such as https://s3.example.org/BUCKET or sftp://USER@HOST/DIRECTORY, without a password, or an absolute path',
  );
const recipient = z.string().regex(/^age1[a-z0-9]{58,4000}$/, 'a public age key, which begins with age1');

export const offsiteTable = z
  .strictObject({
    ...bucketFields,
    bucket: place,
    format: z.enum(['age', 'restic']).default('age'),
    recipients: z.array(recipient).min(1).max(16),
    schedule: cronExpression.default('0 3 * * *'),
    time_zone: timeZone,
    keep_days: positive(3_650).default(30),
    exclude: z.array(target).max(10_000).default([]),
  })
  .refine((table) => placeKindOf(table.bucket) === 'folder' || hasOneCredential(table), ONE_CREDENTIAL)
  .refine(
    ({ bucket, format }) => format === 'restic' || placeKindOf(bucket) === 's3',
    'format = "restic" for SFTP or a folder',
  )
  // An ambiguous schedule is an error here. No earlier release accepted one, and no plan would show a warning.
  .superRefine(({ schedule: cron, time_zone: zone }, context) => {
    for (const warning of scheduleWarnings({ cron, timeZone: zone })) context.addIssue(warning.replace(/\.$/, ''));
  });

export const offsiteSettings = (table: z.infer<typeof offsiteTable>): OffsiteSettings => ({
  ...bucketAccess(table),
  ...(placeKindOf(table.bucket) === 'folder' && { credentials: null }),
  format: table.format,
  recipients: table.recipients,
  schedule: { cron: table.schedule, timeZone: table.time_zone },
  keepDays: table.keep_days,
  exclude: table.exclude,
});
