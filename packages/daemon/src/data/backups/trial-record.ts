// The stored result of a service's last test restore, and the rule for when the next one is due.

import { basename } from 'node:path';
import type { RecordKey, RecordKind, RecordStore } from '@idunn/kernel';
import { backupTrial } from '@idunn/schemas';
import { z } from 'zod';

const trialSchema = z.strictObject({
  schema: z.literal('idunn.backup-trial-record/v1'),
  target: z.string(),
  /** The last test restore of the target's newest backup. */
  last: backupTrial,
  /** A failure stays until a test restore of that copy passes. One that could not run proves nothing (I10). */
  failures: z.strictObject({ local: z.string().nullable(), offsite: z.string().nullable() }),
});
export type TrialRecord = z.infer<typeof trialSchema>;

export const TRIAL_KIND: RecordKind = {
  space: 'journal',
  kind: 'backup-trial',
  versions: { 'idunn.backup-trial-record/v1': trialSchema },
};

export const keyOfTrial = (id: string): RecordKey => ({ space: TRIAL_KIND.space, kind: TRIAL_KIND.kind, id });

const HOUR_MS = 3_600_000;
/** The tolerance of the interval. A test restore runs a while after its backup, and next week's must still be due. */
const SLACK_MS = 2 * HOUR_MS;
export const TRY_AGAIN_MS = 6 * HOUR_MS;

const hasPassed = ({ outcome }: TrialRecord['last']): boolean => outcome === 'verified' || outcome === 'loaded';

export function recordAfter(before: TrialRecord | undefined, last: TrialRecord['last']): TrialRecord {
  const { target, file, outcome, reason, offsite } = last;
  const { local = null, offsite: remote = null } = before?.failures ?? {};
  const failure = (what: string, because?: string | null): string => `${what} failed its test restore. ${because}`;
  // Only a backup that has passed is compared with the bucket, if there still is one.
  const copy = offsite?.outcome ?? (hasPassed(last) ? 'identical' : 'not-tried');
  const failures = {
    local: { verified: null, loaded: null, failed: failure(basename(file), reason), 'not-tried': local }[outcome],
    offsite: { identical: null, failed: failure('The off-site copy', offsite?.reason), 'not-tried': remote }[copy],
  };
  return { schema: 'idunn.backup-trial-record/v1', target, last, failures };
}

type TrialSummary = Pick<TrialRecord['last'], 'triedAt' | 'outcome' | 'reason'>;
const RECENT_ENTRIES = 1_000;

/** The last test restore of each file. One that could not run does not replace a result (I10). */
export async function trialsByFile(
  store: Pick<RecordStore, 'history'>,
  subject: string,
  last: TrialRecord['last'] | undefined,
): Promise<ReadonlyMap<string, TrialSummary>> {
  const trials = new Map<string, TrialSummary>();
  if (last) trials.set(last.file, { triedAt: last.triedAt, outcome: last.outcome, reason: last.reason });
  const recent = await store.history({ subject, newestFirst: true, limit: RECENT_ENTRIES });
  for (const { kind, atMs, body } of recent.toReversed()) {
    const { file, outcome, because = null } = Object(body);
    if (kind !== 'backup-trial.ended' || (outcome === 'not-tried' && trials.has(file))) continue;
    trials.set(file, { triedAt: new Date(atMs).toISOString(), outcome, reason: because });
  }
  return trials;
}

/**
 * Whether a scheduled backup of this time is due for a test restore. These therefore run at the hour of the backups.
 */
export function isTrialOwed(record: TrialRecord | undefined, takenMs: number, everyDays: number): boolean {
  if (everyDays === 0 || record === undefined) return everyDays > 0;
  const { last } = record;
  // Without room for the local backup, only the off-site copy is read. An early repeat would just download it again.
  const isWhole = last.offsite === undefined ? hasPassed(last) : last.offsite.outcome === 'identical';
  const sinceMs = takenMs - Date.parse(last.triedAt);
  return sinceMs >= (isWhole ? everyDays * 24 * HOUR_MS - SLACK_MS : TRY_AGAIN_MS);
}
