// Prepares the undo of a migration, and tells by fingerprints whether the migration changed the data at all.

import type { MigrationGrant, UndoOutlook } from '@idunn/authority';
import { type Plan, type StateContract, traitsOf } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import {
  type BackupManifest,
  isSameDatabase,
  type ServerUndo,
  serverFor,
  stateOf,
  whyImmovable,
  whyNoRoomBeside,
} from '@idunn/stores';
import type { MigrationDeps } from './deps.ts';
import { fingerprintOf } from './files-copy.ts';
import type { StateFingerprint } from './grant-store.ts';

/**
 * The limit on the entries in a fingerprint of files, because requests wait while it is taken. With more entries, an
 * undo always restores the backup.
 */
const ENTRY_LIMIT = 2_000;

export const databaseUndoOf = (deps: MigrationDeps, state: StateContract): ServerUndo | null =>
  serverFor(deps.servers, state)?.undoOf(state) ?? null;

/** Adds to an undo's outlook the reason, if any, why the backup's files could not be restored. */
export function withFiles(
  { backup }: MigrationDeps,
  state: StateContract,
  size: BackupManifest | null,
  outlook: UndoOutlook = { obstacles: [], losses: [] },
): UndoOutlook {
  const why = whyImmovable(state) ?? (size && whyNoRoomBeside(state, backup.scratch.pathOf(''), size));
  return why === null ? outlook : { ...outlook, obstacles: [...outlook.obstacles, why] };
}

/** Prepares the undo. Returns `null` for an overlapping or irreversible migration, because those are never undone. */
export async function prepareUndo(
  deps: MigrationDeps,
  { id, plan, migrations, overlap }: MigrationGrant,
  backup: BackupManifest,
): Promise<Outcome<UndoOutlook | null>> {
  if (overlap || migrations.some((place) => plan.transition?.migrations[place]?.reversible === false)) return ok(null);
  const state = stateOf(plan);
  const prepared = await databaseUndoOf(deps, state)?.prepare(id);
  return prepared?.ok === false ? prepared : ok(withFiles(deps, state, backup, prepared?.value));
}

/** Takes the fingerprints of the files and the database. One that cannot be taken counts as unknown. */
export async function fingerprintState(deps: MigrationDeps, plan: Plan): Promise<StateFingerprint> {
  const database = await databaseUndoOf(deps, stateOf(plan))
    ?.fingerprint()
    .catch(() => undefined);
  return { ...(await fingerprintFiles(plan)), ...(database?.ok && { database: database.value }) };
}

export async function fingerprintFiles({ state }: Plan): Promise<Pick<StateFingerprint, 'files'>> {
  if (state === null || !traitsOf(state).hasFiles) return {};
  return { files: await fingerprintOf(state.root, ENTRY_LIMIT).catch(() => null) };
}

/** True only if every store is known to be as it was (I10). It first locks out whoever could still write. */
export async function isAsBefore(deps: MigrationDeps, plan: Plan, before: StateFingerprint): Promise<boolean> {
  const { hasServer, hasFiles } = traitsOf(plan.state);
  const locked = await serverFor(deps.servers, stateOf(plan))?.lockOutAll(stateOf(plan));
  if (locked?.ok === false) return false;
  const now = await fingerprintState(deps, plan);
  if (hasFiles && (typeof now.files !== 'string' || now.files !== before.files)) return false;
  return !hasServer || (!!before.database && !!now.database && isSameDatabase(before.database, now.database));
}
