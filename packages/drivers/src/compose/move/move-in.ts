// `MigrationPort.moveIn`: the steps of a take-over after its rehearsal. Each is safe to repeat.
import { rename } from 'node:fs/promises';
import type { MoveInReport, MoveInRequest } from '@idunn/authority';
import { projectOf, type StateContract, websitesOf } from '@idunn/config';
import { freeBytesAtSync, messageOf, type Outcome, ok, refusal, refused, syncToDisk, Turns } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { stateOf } from '@idunn/stores';
import { makeDirectory } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { SPARE_BYTES } from '../data/room.ts';
import { dataDirectory, livePlacement } from '../names.ts';
import { prepareProject } from '../run/prepare.ts';
import { readLedger } from '../run/stored.ts';
import { isEmptyData } from '../trial/written.ts';
import { stagingRoot, updateMoveNote } from './note.ts';
import { restartOld, stopOld } from './old-containers.ts';
import { directoryOf } from './plain-project.ts';
import { readOldProject } from './sources.ts';
import { copyOldData } from './staging.ts';
import { mayHaveServed, whyOutdated } from './way-back.ts';

/** One queue for each state root, so that an undo waits for the copy that it undoes. */
const turns = new Turns();
const DONE: Outcome<MoveInReport> = ok({ warnings: [] });

interface Move extends MoveInRequest {
  readonly context: ComposeContext;
  readonly target: string;
  readonly from: string;
  readonly state: StateContract;
  readonly data: string;
  readonly signal: AbortSignal;
}

export function moveIn(
  context: ComposeContext,
  request: MoveInRequest,
  signal: AbortSignal,
): Promise<Outcome<MoveInReport>> {
  const { plan, step } = request;
  const [from, state] = [projectOf(plan.launch)?.takeOver, stateOf(plan)];
  if (from === undefined) throw new TypeError('the plan takes nothing over');
  const move = { ...request, context, target: plan.target, from, state, data: dataDirectory(state), signal };
  return turns.take(state.root, async () => {
    if (step === 'return') return giveBack(move);
    if (step === 'check') return ok({ warnings: [], mayHaveServed: await mayHaveServed(plan, move) });
    // The old project is down during these steps, so every failure is final, except that Docker is unreachable. Docker
    // may be starting, which is worth a wait.
    const done = await (step === 'copy' ? finishCopy(move) : freePorts(move)).catch((error: unknown) =>
      refused(refusal('migration-failed', `${messageOf(error)}.`, { remedy: `Run idunn up ${plan.target} again.` })),
    );
    if (done.ok || done.refusal.code === 'container-engine-unreachable') return done;
    const { reason, remedy } = done.refusal;
    return refused(refusal('migration-failed', `The take-over of ${from} failed: ${reason}`, { remedy }));
  });
}

async function freePorts(move: Move): Promise<Outcome<MoveInReport>> {
  const wanted = websitesOf(move.plan.route).flatMap(({ listen, redirect }) => [listen.port, redirect?.port]);
  const stopped = await stopOld(move, ({ ports }) => ports.some(({ published }) => wanted.includes(published)));
  return stopped.ok ? DONE : stopped;
}

async function finishCopy(move: Move): Promise<Outcome<MoveInReport>> {
  const { context, target, from, state, data } = move;
  const old = await stopOld(move);
  if (!old.ok) return old;
  const stopped = { atMs: context.clock.wallMs(), directory: directoryOf(old.value) };
  const copied = (await readLedger({ data })).movedFrom === from ? DONE : await copyIntoPlace(move);
  if (!copied.ok) return copied;
  const outdated = await whyOutdated(context, move);
  if (outdated !== null) return refused(outdated);
  await syncToDisk(state.root);
  await updateMoveNote(context, target, (note) => ({ ...note, movedFrom: from, stopped }));
  await removeTree(stagingRoot(state));
  return copied;
}

async function copyIntoPlace(move: Move): Promise<Outcome<MoveInReport>> {
  const { context, target, from, state, data, release, plan, signal } = move;
  const [placement, root] = [livePlacement(context, target, state), stagingRoot(state)];
  const project = await prepareProject(context, { target, release, launch: plan.launch }, placement, signal);
  if (!project.ok) return project;
  const old = await readOldProject(context, from, project.value);
  if (!old.ok) return old;
  const copied = await copyOldData({ context, old: old.value, project: project.value, root, signal });
  if (!copied.ok) return copied;
  if (!(await isEmptyData(data))) throw new Error(`${data} is no longer empty`);
  await removeTree(data);
  await rename(dataDirectory({ root }), data);
  return ok({ warnings: copied.value });
}

/**
 * Undoes a take-over. The copy is given up before the old project starts, so that no later deployment can run on it
 * (C5).
 */
async function giveBack(move: Move): Promise<Outcome<MoveInReport>> {
  const { context, target, from, state, data } = move;
  if ((await readLedger({ data })).movedFrom === from) {
    await removeTree(stagingRoot(state));
    await rename(data, stagingRoot(state));
  }
  // Deleting the copy is slow, so do it before the old project restarts only if the disk is nearly full.
  if (freeBytesAtSync(state.root) < 2 * SPARE_BYTES) await removeTree(stagingRoot(state));
  await makeDirectory(data);
  await syncToDisk(state.root);
  const failures = await restartOld(move);
  if (!failures.ok) return failures;
  await updateMoveNote(context, target, () => ({ containers: {} }));
  await removeTree(stagingRoot(state));
  return ok({ warnings: failures.value });
}
