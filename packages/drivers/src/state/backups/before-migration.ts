import { join } from 'node:path';
import type { MigrationGrant } from '@idunn/authority';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { unlinkIfThere } from '../../system/files.ts';
import { type BackupFile, fileNameOf } from './directory.ts';
import type { BackupDriver } from './driver.ts';
import { stateOf } from './restore.ts';

export interface BackupPlace {
  readonly id: string;
  readonly directory: string;
  readonly atMs: number;
  /** The commit that the state belongs to. */
  readonly revision: string;
}

/**
 * Takes the backup before a migration. Refuses one that lacks a store's file, because it could not restore the state.
 */
export async function backUpFor(
  backup: BackupDriver,
  { plan, from, keepsSchema }: Pick<MigrationGrant, 'plan' | 'from' | 'keepsSchema'>,
  { id, directory, atMs, revision }: BackupPlace,
  signal: AbortSignal,
): Promise<Outcome<BackupFile>> {
  const { fleet, target, launch, source } = plan;
  const state = stateOf(plan);
  const about = {
    fleet,
    target,
    revision,
    actor: 'idunn',
    takenAt: new Date(atMs).toISOString(),
    kind: keepsSchema ? 'deployment' : 'migration',
    reason: `before commit ${source.commit.slice(0, 12)}${keepsSchema ? '' : `, from ${from} to ${state.schema}`}`,
  } as const;
  const file = join(directory, fileNameOf(about));
  const taken = await backup.take({ id, state, launch, file, about, mayBeEmpty: true }, signal);
  if (!taken.ok && taken.refusal.code === 'backup-failed') {
    return refused({ ...taken.refusal, remedy: `Remove the cause, and run idunn up ${target} again.` });
  }
  const losses = taken.ok ? (taken.value.manifest.losses ?? []) : [];
  // Other problems come from concurrent writes or were already in the state, and are tolerated.
  const lacking = losses.filter(({ kind }) => kind === 'odd-name').map(({ text }) => text);
  if (lacking.length === 0) return taken;
  await unlinkIfThere(file);
  const reason = `A backup would not hold all of the state of ${target}: ${lacking.join('; ')}.`;
  return refused(refusal('migration-backup-incomplete', reason));
}
