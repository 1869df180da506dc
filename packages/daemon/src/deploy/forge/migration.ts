import type { EngineApi } from '@idunn/authority';
import type { MigrationEffect } from '@idunn/client/database-words';
import { snapshotFindings } from '@idunn/config';

/** What the rehearsal of a deployment found. `null` if the deployment changes no schema, or is no longer kept. */
export async function migrationOf(
  parts: { readonly engine: Pick<EngineApi, 'transaction'> },
  transaction: string,
): Promise<MigrationEffect | null> {
  const view = await parts.engine.transaction(transaction);
  const migration = view?.result?.migration ?? view?.migration;
  if (migration === undefined || migration.commandSkipped) return null;
  const { from, to, step, database, overlap, expectedGapMs } = migration;
  const breaks = (database?.breaksOld.length ?? 0) > 0;
  // The writes before a snapshot are not known to be a migration, unless they break the old version.
  if (snapshotFindings(migration) !== undefined && !breaks) return null;
  // Only in a database server, or with shared writers, does Idunn see whether a release command has changed the schema.
  const mayChange = database === undefined ? step !== 'planned' : database.changes.length > 0 || breaks;
  if (from === to && !mayChange) return null;
  // Builds overlap only after the old one has started on the migrated copy.
  if (overlap) return { oldVersionSurvives: true, pauseMs: 0 };
  const pauseMs = (view?.result?.pause ?? view?.pause)?.expectedMs ?? expectedGapMs;
  return { oldVersionSurvives: breaks ? false : null, pauseMs };
}
