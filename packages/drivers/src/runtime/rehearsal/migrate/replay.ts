import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import type { DatabaseAccess, ReplayChange, ReplayedPage } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { type OverlaidCopy, type OverlayUse, orWithoutOverlays, serverFor } from '@idunn/stores';
import { letPass } from '@idunn/system';
import { makeDirectory } from '@idunn/system/files';
import type { MigrationDeps } from './deps.ts';
import { onCopyOfFiles } from './files-copy.ts';
import { migrateCopy } from './migrate-copy.ts';
import { programStepsOf } from './tasks.ts';

type Pages = Promise<Outcome<readonly ReplayedPage[]>>;

/** Copies the state, migrates the copy, and sends the requests to the build on it. Each call has a copy of its own. */
export async function replayOnCopy(deps: MigrationDeps, change: ReplayChange, signal: AbortSignal): Pages {
  const { scratch } = deps.backup;
  const { plan, release, rehearsal, orders } = change;
  const id = `rehearsal-${randomUUID()}`;
  const start = async (state: StateContract, migrated: OverlaidCopy, database?: DatabaseAccess): Pages => {
    const { target, launch, health } = plan;
    const build = { requestId: id, target, release, launch, health, state, rehearsal, migrated };
    const replay = { ...orders, hidden: deps.hidden?.() ?? [] };
    const started = await deps.rehearse({ ...build, replay, ...(database && { database }) }, signal);
    return started.ok ? ok(started.value === 'passed' ? [] : (started.value.pages ?? [])) : started;
  };
  // A turn begins after the scratch directory is swept. Under its own name it waits for no backup.
  const directory = await deps.backup.inTurn(id, () => scratch.begin(`${id}-files`));
  try {
    const { state } = plan;
    if (state === null) {
      const root = join(directory, 'state');
      await makeDirectory(root);
      await letPass(directory);
      return await start({ ...NO_STORES, root }, { path: root, live: root, overlays: [] });
    }
    const server = serverFor(deps.servers, state);
    const onFiles = (overlayUse: OverlayUse, database?: DatabaseAccess): Pages =>
      onCopyOfFiles(deps, { id, change, overlayUse }, signal, async (copy, owned) => {
        const run = { id, change: owned, copy, log: join(directory, 'migration.log'), wasSound: false };
        const hasSteps = programStepsOf(change).length > 0;
        const migrated = hasSteps
          ? await migrateCopy(deps, { ...run, ...(database && { database }) }, signal)
          : ok(null);
        return migrated.ok ? start(state, copy, database) : migrated;
      });
    return await orWithoutOverlays(signal, (use) =>
      server === null
        ? onFiles(use)
        : server.onTrialCopy({ state, rehearsal }, signal, async ({ access }, hasLarger) => {
            const pages = await onFiles(use, access);
            // A page that is missing or fails may need the rows that the small copy left out.
            const lacksRows = pages.ok && pages.value.some(({ status, fault }) => status === 404 || fault !== null);
            return hasLarger && lacksRows ? ok(null) : pages;
          }),
    );
  } finally {
    for (const name of [id, `${id}-files`]) await scratch.end(name);
  }
}

/** A stateless program runs on an empty directory, which it does not know of. */
export const NO_STORES = {
  stateId: '',
  schema: '',
  accepts: [],
  stores: [],
  lease: 'file',
  fence: 'tree-empty',
} as const;
