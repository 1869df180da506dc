// Makes a project's backup from data that is fetched, as for `restore --at`.
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { PROJECT_STORE, type StateContract } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused, syncToDisk, Turns } from '@idunn/kernel';
import { isThere, OWN_FILES } from '@idunn/kernel/state-files';
import {
  type AssembleRequest,
  type BackupFile,
  backupAt,
  fileNameOf,
  inParts,
  removeBackup,
  removeLinks,
} from '@idunn/stores';
import { makeDirectory } from '@idunn/system/files';
import { dataDirectory } from '../names.ts';
import { factsOfCopy } from './facts.ts';
import { FolderLinks } from './folders/seen.ts';
import { deleteJob, listUnpacked, packingJobs } from './packing.ts';
import type { ProjectStore } from './store.ts';

export interface ProjectAssembly extends Pick<AssembleRequest, 'id' | 'fetch' | 'facts'> {
  readonly target: string;
  readonly state: StateContract;
  readonly backupRoot?: string | undefined;
}

const turns = new Turns();

/** The data arrives in the state root, so that the backup can link the files of large folders. */
export function assembleProjectBackup(
  store: ProjectStore,
  request: ProjectAssembly,
  signal: AbortSignal,
): Promise<Outcome<BackupFile>> {
  const { target, state } = request;
  const copy = join(state.root, `${OWN_FILES}fetched-moment`);

  /** Also deletes what a daemon has left that died here. */
  async function discard(): Promise<void> {
    for (const job of (await packingJobs(store.deps.context, target)).filter((one) => one.copy === copy))
      await store.holds.interruptJob(job, () => removeBackup(job.file).then(() => deleteJob(store.deps.context, job)));
    await removeLinks(copy);
  }

  return turns.take(state.root, async () => {
    try {
      await discard();
      await using cleanUp = new AsyncDisposableStack();
      cleanUp.defer(discard);
      return await fetchAndPack(store, request, copy, signal);
    } catch (error) {
      return refused(refusal('backup-failed', `No backup of ${target} could be made: ${messageOf(error)}.`));
    }
  });
}

async function fetchAndPack(
  store: ProjectStore,
  { id, target, state, backupRoot, fetch, facts }: ProjectAssembly,
  copy: string,
  signal: AbortSignal,
): Promise<Outcome<BackupFile>> {
  const { context, directoryOf } = store.deps;
  const work = join(copy, 'work');
  await makeDirectory(work);
  const fetched = await fetch(PROJECT_STORE, work);
  if (!fetched.ok) return fetched;
  await rename(fetched.value, dataDirectory({ root: copy }));
  await removeLinks(work);
  await syncToDisk(copy);
  const about = await facts();
  if (!about.ok) return about;

  const ofCopy = await factsOfCopy(
    context,
    { state, root: copy },
    { notes: about.value.flaws, wasLive: true, frozenMs: 0 },
  );
  const links = (await new FolderLinks(context, target, state).orders())?.rules;
  const order = { takenBy: id, directory: await directoryOf(target, backupRoot), stateRoot: state.root, copy, links };
  const earlier = inParts(join(order.directory, fileNameOf(about.value)));
  if (isThere(earlier)) await removeBackup(earlier);
  const { file } = await listUnpacked(context, order, { ...about.value, ...ofCopy, entries: 0, contentBytes: 0 });
  const packed = await store.packWaiting(target, signal, file);
  return packed.ok ? ok(await backupAt(file)) : packed;
}
