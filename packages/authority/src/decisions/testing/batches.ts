import type { Moment } from '@idunn/kernel';
import type { BatchEntry, BatchRecord } from '../../records/batch.ts';
import type { TargetRecord } from '../../records/target.ts';

export const at = (wallMs: number, monotonicMs = wallMs, bootId = 'boot-1'): Moment => ({
  wallMs,
  monotonicMs,
  bootId,
});

export const entry = (target: string, more: Partial<BatchEntry> = {}): BatchEntry => ({
  target,
  request: { kind: 'up', ref: 'new' },
  after: [],
  neededBy: [],
  ...more,
});

export const batchOf = (entries: readonly BatchEntry[], more: Partial<BatchRecord> = {}): BatchRecord => ({
  schema: 'idunn.batch/v1',
  id: 'batch:1',
  operation: 'op-1',
  actor: 'ada',
  tenant: 'local',
  asked: `sha256:${'0'.repeat(64)}`,
  title: 'up profile:all',
  at: at(0),
  parallel: 2,
  entries,
  reused: [],
  ...more,
});

export const SCHEDULE = { dueMs: 100_000, timeZone: 'UTC', latenessMs: 60_000 };

/** A target that has served these commits, the latest first. */
export const serving = (...commits: readonly string[]): TargetRecord => {
  const admissions = commits.map((revision) => ({ revision }));
  return { stranded: null, admitted: admissions[0] ?? null, admissions, queue: [] } as unknown as TargetRecord;
};
