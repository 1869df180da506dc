// Rehearses a take-over. It stages a copy of the old project's data while that project serves, and then rehearses the
// release on a second copy.
import type { MigrationRehearsal, StateChange } from '@idunn/authority';
import { projectOf } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { ReleaseProgress } from '@idunn/release';
import { stateOf } from '@idunn/stores';
import type { ComposeContext } from '../context.ts';
import { dataDirectory, livePlacement } from '../names.ts';
import { prepareProject } from '../run/prepare.ts';
import { readLedger } from '../run/stored.ts';
import { rehearseProject } from '../trial/rehearse.ts';
import { isEmptyData } from '../trial/written.ts';
import { differences, whyIncomplete } from './differences.ts';
import { readMoveNote, stagingRoot } from './note.ts';
import { droppedData } from './own-files.ts';
import { plainContainers } from './plain-project.ts';
import { readOldProject } from './sources.ts';
import { copyOldData } from './staging.ts';
import { servesOnlyByRouter } from './way-back.ts';

/** Rehearses a take-over. Returns `null` if the plan takes nothing over, or has already done so. */
export async function rehearseMoveIn(
  context: ComposeContext,
  change: StateChange,
  signal: AbortSignal,
  progress?: ReleaseProgress,
): Promise<Outcome<MigrationRehearsal> | null> {
  const [{ target, launch }, state] = [change.plan, stateOf(change.plan)];
  const [movesFrom, data] = [projectOf(launch)?.takeOver, dataDirectory(state)];
  if (movesFrom === undefined) return null;
  if (await hasMoved(context, change, movesFrom)) return null;
  if (change.incumbent !== undefined || !(await isEmptyData(data))) {
    const reason = `${target} has run before, and a take-over of ${movesFrom} would replace its data in ${data}.`;
    const remedy =
      `To keep that data, run idunn up ${target} --take-over none. ` +
      `To give it up, first run idunn remove ${target} --delete-state.`;
    return refused(refusal('compose-drops-data', reason, { remedy }));
  }
  await removeTree(stagingRoot(state));
  const tried = await copyAndTry(context, { ...change, movesFrom }, signal, progress).catch((error: unknown) =>
    refused(refusal('backup-failed', `The data of ${movesFrom} could not be copied: ${messageOf(error)}.`)),
  );
  if (tried.ok) return tried;
  await removeTree(stagingRoot(state));
  return refused({ ...tried.refusal, reason: `${tried.refusal.reason}\nIdunn has not touched ${movesFrom}.` });
}

async function hasMoved(context: ComposeContext, { plan, incumbent }: StateChange, from: string): Promise<boolean> {
  if ((await readMoveNote(context, plan.target)).movedFrom === from) return true;
  if ((await readLedger({ data: dataDirectory(stateOf(plan)) })).movedFrom !== from) return false;
  // The data records a take-over, but this host has no note of it. Either the data was restored from another server, or
  // its service was removed. After a removal, the old project may have run again.
  return incumbent !== undefined || !(await plainContainers(context, from)).ok;
}

async function copyAndTry(
  context: ComposeContext,
  change: StateChange & { readonly movesFrom: string },
  signal: AbortSignal,
  progress: ReleaseProgress | undefined,
): Promise<Outcome<MigrationRehearsal>> {
  const { plan, release, movesFrom } = change;
  const [{ target, launch }, state] = [plan, stateOf(plan)];
  const [placement, root] = [livePlacement(context, target, state), stagingRoot(state)];
  const project = await prepareProject(context, { target, release, launch }, placement, signal);
  if (!project.ok) return project;
  const old = await readOldProject(context, movesFrom, project.value);
  if (!old.ok) return old;
  const why = change.newState ? null : await whyIncomplete(context, old.value, project.value);
  if (why !== null) return refused(why);
  const dropped = change.newState ? [] : await droppedData(context, old.value, project.value);
  progress?.({ step: 'trial', text: `copying the data of ${movesFrom}` });
  const copy = (stop: AbortSignal) =>
    copyOldData({ context, old: old.value, project: project.value, root, signal: stop, progress });
  const copied = await context.inBackground('backup', signal, copy, { directories: [state.root], progress });
  if (!copied.ok) return copied;
  const staged = { ...change, plan: { ...plan, state: { ...state, root } } };
  const tried = await rehearseProject(context, staged, signal, progress);
  if (!tried.ok) return tried;
  const { database, warnings = [] } = tried.value;
  if (database?.containers === undefined) throw new TypeError('the trial of a project names its containers');
  const reason =
    `The take-over could not be rehearsed: ${database.untried}. Clients can reach ${target} past the router, ` +
    `so Idunn could not start ${movesFrom} again after a failure. It has not touched that project.`;
  const obstacles = [refusal('migration-rehearsal-failed', reason, { remedy: warnings.join(' ') })];
  return ok({
    ...tried.value,
    ...(dropped.length > 0 && { dropped: dropped }),
    ...(database.untried !== undefined && !servesOnlyByRouter(plan) && { undo: { obstacles, losses: [] } }),
    database: { ...database, containers: { ...database.containers, movesFrom } },
    warnings: [...warnings, ...(await differences(context, old.value, project.value))],
  });
}
