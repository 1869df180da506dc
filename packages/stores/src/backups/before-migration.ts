import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import type { MigrationGrant } from '@idunn/authority';
import type { Plan } from '@idunn/config';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { type BackupFile, fileNameOf, removeBackup } from './directory.ts';
import type { BackupDriver } from './driver.ts';
import { type MigrationFacts, migrationFacts } from './manifest.ts';
import { sharedIn } from './parts/layout.ts';
import { stateOf } from './restore.ts';

type BackedUpChange = Pick<MigrationGrant, 'plan' | 'from' | 'keepsSchema' | 'generatedSecrets'> & MigrationFacts;

export interface BackupPlace {
  readonly id: string;
  readonly directory: string;
  /** For a rehearsal's backup, which is not kept: the directory that `prepareFor` was given. */
  readonly preparedIn?: string;
  readonly atMs: number;
  /** The commit that the state belongs to. */
  readonly revision: string;
}

/** Packs the files ahead of `backUpFor`, while the service still runs. `directory` is that of its backups. */
export async function prepareFor(
  backup: BackupDriver,
  plan: Plan,
  directory: string,
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const { target, launch } = plan;
  const request = { id: randomUUID(), target, state: stateOf(plan), launch, shared: sharedIn(directory, plan) };
  return withRemedy(await backup.prepare(request, signal), target);
}

const withRemedy = <T>(outcome: Outcome<T>, target: string): Outcome<T> =>
  outcome.ok || outcome.refusal.code !== 'backup-failed'
    ? outcome
    : refused({ ...outcome.refusal, remedy: `Remove the cause, and run idunn up ${target} again.` });

/**
 * Takes the backup before a migration. Refuses one that lacks a store's file, because it could not restore the state.
 */
export async function backUpFor(
  backup: BackupDriver,
  { plan, from, keepsSchema, generatedSecrets, ...version }: BackedUpChange,
  { id, directory, preparedIn, atMs, revision }: BackupPlace,
  signal: AbortSignal,
): Promise<Outcome<BackupFile>> {
  const { fleet, target, launch, source } = plan;
  const state = stateOf(plan);
  const about = {
    fleet,
    target,
    revision,
    ...migrationFacts(version),
    ...(generatedSecrets && { generatedSecrets }),
    actor: 'idunn',
    takenAt: new Date(atMs).toISOString(),
    kind: keepsSchema ? 'deployment' : 'migration',
    reason: `before commit ${source.commit.slice(0, 12)}${keepsSchema ? '' : `, from ${from} to ${state.schema}`}`,
  } as const;
  const file = join(directory, fileNameOf(about));
  const parts = { shared: sharedIn(preparedIn ?? directory, plan), isRehearsed: preparedIn !== undefined };
  const taken = await backup.take({ id, state, launch, file, ...parts, about, mayBeEmpty: true }, signal);
  if (!taken.ok) return withRemedy(taken, target);
  const { losses = [] } = taken.value.manifest;
  // Other problems come from concurrent writes or were already in the state, and are tolerated.
  const lacking = losses.filter(({ kind }) => kind === 'odd-name').map(({ text }) => text);
  if (lacking.length === 0) return taken;
  await removeBackup(taken.value.file);
  const reason = `A backup would not hold all of the state of ${target}: ${lacking.join('; ')}.`;
  return refused(refusal('migration-backup-incomplete', reason));
}
