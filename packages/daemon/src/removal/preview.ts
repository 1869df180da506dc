import { access } from 'node:fs/promises';
import { join } from 'node:path';
import type { EngineApi } from '@idunn/authority';
import type { Removal } from '@idunn/client';
import { stateEntries } from '@idunn/drivers';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { backupSettings } from '../backups/settings.ts';
import type { Drivers } from '../drivers.ts';
import { type Ground, RECORDS } from '../ground.ts';
import { recordedState } from './records.ts';
import { whyNotDeletable } from './state.ts';

/** What a removal would delete of the target's state, and all that it would leave. Refused as the removal would be. */
export async function previewRemoval(
  ground: Ground,
  drivers: Drivers,
  engine: EngineApi,
  { target, deleteState }: { readonly target: string; readonly deleteState: boolean },
): Promise<Outcome<Removal>> {
  const { fleet, directories, store } = ground;
  const [freeze] = (await engine.target(target))?.freezes ?? [];
  if (freeze !== undefined) {
    const reason = `${target} is under the freeze of ${freeze.by}: ${freeze.reason}`;
    return refused(refusal('removal-frozen', reason, { remedy: `Clear it first: ${freeze.clearedBy}` }));
  }
  const state = await recordedState(store, target);
  const why = deleteState && state !== null ? await whyNotDeletable(ground, drivers, target, state) : null;
  if (why !== null) return refused(why);
  const bound = fleet.last.fleet.bindings.get(target);
  const binding = bound?.binding;
  const isDeleted = deleteState && state !== null;
  const stores = state === null ? [] : stateEntries(state).map((entry) => join(state.root, entry));
  const roots = [...new Set([state?.root, binding?.state?.root])];
  const backups = new Set([undefined, binding].map((one) => backupSettings(directories, target, one).directory));
  const leaves = [
    ...roots.map((path) => ({ what: isDeleted && path === state.root ? 'state-root' : 'state', path }) as const),
    ...[...backups].map((path) => ({ what: 'backups', path }) as const),
    { what: 'binding', path: bound?.document.file ?? join(fleet.directory, 'bindings', `${target}.toml`) },
    { what: 'steward-freeze', path: binding?.steward?.store },
    { what: 'history', path: join(directories.state, RECORDS) },
    { what: 'fleet-logs', path: directories.logs },
  ] as const;
  const named = leaves.flatMap(({ what, path }) => (path === undefined ? [] : [{ what, path }]));
  return ok({
    schema: 'idunn.removal/v1',
    target,
    deleteState,
    stores: await existing(stores, (path) => path),
    leaves: await existing(named, ({ path }) => path),
  });
}

async function existing<T>(all: readonly T[], pathOf: (one: T) => string): Promise<T[]> {
  const isThere = (one: T): Promise<boolean> =>
    access(pathOf(one)).then(
      () => true,
      () => false,
    );
  const there = await Promise.all(all.map(isThere));
  return all.filter((_, index) => there[index]);
}
