// Replaces a project's data with a backup, for `idunn restore` and for the undo of a deployment.
import { join } from 'node:path';
import type { Replaced, ReplaceRequest } from '@idunn/authority';
import { messageOf, type Outcome, ok, refused } from '@idunn/kernel';
import { isThere } from '@idunn/kernel/state-files';
import { aboutOld, fileNameOf, inParts, replacedIn, stateOf } from '@idunn/stores';
import { dataDirectory, livePlacement, projectDirectory } from '../names.ts';
import { stopProject } from '../run/stop.ts';
import { replaceFromBackup, unshareSetAside } from './copy-back.ts';
import { factsOfCopy } from './facts.ts';
import { FolderLinks } from './folders/seen.ts';
import { listUnpacked } from './packing.ts';
import type { ProjectStore } from './store.ts';

export async function replaceProjectData(
  store: ProjectStore,
  request: ReplaceRequest,
  signal: AbortSignal,
): Promise<Outcome<Replaced>> {
  const { context } = store.deps;
  const { id, plan } = request;
  const [{ target }, state] = [plan, stateOf(plan)];
  // Stop every container, or one would go on writing to the data that is set aside.
  const stopped = await stopProject(context, livePlacement(context, target, state), {
    graceMs: plan.deadlines.stopMs,
  });
  // The code `restore-unfinished` makes Idunn's engine retry. A failed stop is ignored if the project never ran here,
  // because it then has no containers.
  if (!stopped.ok && isThere(projectDirectory(context, target)))
    return refused({ ...stopped.refusal, code: 'restore-unfinished' });
  const replaced = await replaceFromBackup(store, request, signal);
  if (!replaced.ok) return replaced;
  const aside = replacedIn(state, id);
  if (!isThere(dataDirectory({ root: aside }))) return replaced;
  // If this fails, the site must still come back. The backup of that data then says what it shares with the live data,
  // and gets its own files later.
  const unshared = await unshareSetAside(store, request, signal);
  if (!unshared.ok) context.warn(unshared.refusal.reason, target);
  return listSetAside(store, request, aside).then(
    (file) => ok({ ...replaced.value, keptIn: [file] }),
    (error: unknown) => {
      context.warn(
        `the replaced data stays in ${aside}, because no backup could be made of it: ${messageOf(error)}`,
        target,
      );
      return replaced;
    },
  );
}

async function listSetAside({ deps }: ProjectStore, request: ReplaceRequest, aside: string): Promise<string> {
  const { id, plan, epoch, stateSchema, servedRelease: release } = request;
  const [state, about] = [stateOf(plan), aboutOld(request)];
  const directory = await deps.directoryOf(plan.target, request.backupRoot);
  const file = inParts(join(directory, fileNameOf(about)));
  if (isThere(file)) return file;
  const facts = await factsOfCopy(
    deps.context,
    { state, release, root: aside },
    { notes: [], wasLive: false, frozenMs: 0 },
  );
  const content = {
    stateId: state.stateId,
    stateSchema,
    epoch,
    stores: [...state.stores],
    entries: 0,
    contentBytes: 0,
  };
  const links = (await new FolderLinks(deps.context, plan.target, state).orders())?.rules;
  const order = { takenBy: id, directory, stateRoot: state.root, copy: aside, links };
  return (
    await listUnpacked(deps.context, order, { schema: 'idunn.backup-manifest/v1', ...about, ...content, ...facts })
  ).file;
}
