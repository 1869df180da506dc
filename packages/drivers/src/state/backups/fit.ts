import { type Refusal, refusal } from '@idunn/kernel';
import type { StateContract } from '@idunn/release';
import type { BackupManifest } from './manifest.ts';

/** Why a backup cannot become this state; `null` if it can. Its fleet and its machine do not matter. */
export function whyUnfit(backup: BackupManifest, state: StateContract): Refusal | null {
  if (backup.stateId !== state.stateId) {
    const whose = `the state ${backup.stateId} of ${backup.fleet}/${backup.target}`;
    return refusal('backup-foreign', `The backup holds ${whose}, not the state ${state.stateId}.`);
  }
  const remedy = `Deploy a build that opens it first. The backup was taken under commit ${backup.revision}.`;
  if (!state.accepts.includes(backup.stateSchema)) {
    const reason = `The backup has the schema ${backup.stateSchema}; the build accepts ${state.accepts.join(', ')}.`;
    const migrated = ' If a migration lies between, run idunn down, restore, and then idunn up.';
    return refusal('backup-not-accepted', reason, { remedy: remedy + migrated });
  }
  const odd = backup.stores.find(
    (its) => !state.stores.some(({ kind, path }) => kind === its.kind && path === its.path),
  );
  if (odd === undefined) return null;
  const reason = `The backup has the ${odd.kind} store ${odd.path}, which the build does not declare.`;
  return refusal('backup-not-accepted', reason, { remedy });
}
