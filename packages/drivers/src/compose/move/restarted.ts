// Notices that something has started the old project again after a take-over, and stops it (I1).
import { type Outcome, ok } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import { liveContainers, serviceOf } from '../watch/containers.ts';
import { type MoveNote, readMoveNote } from './note.ts';
import { stopForGood } from './old-containers.ts';
import { managerOf } from './outside-tools.ts';
import { directoryOf, type PlainContainer, plainContainers } from './plain-project.ts';

/**
 * Returns a sentence while the old project has containers that ran after the take-over. They may have taken writes, so
 * it stays until the operator removes them. Call it only while the target serves.
 */
export async function stopRestarted(
  context: ComposeContext,
  target: string,
  from: string,
): Promise<Outcome<readonly string[]>> {
  const note = await readMoveNote(context, target);
  if (note.movedFrom !== from) return ok([]);
  const old = await plainContainers(context, from);
  if (!old.ok) return old.refusal.code === 'compose-invalid' ? ok([]) : old;
  const started = old.value.filter((one) => hasRestarted(one, note));
  const live = started.length === 0 ? ok([]) : await liveContainers(context, target);
  if (!live.ok) return live;
  // The operator may want a container that the new project lacks, such as a proxy for other apps.
  const twins = started.filter(({ service }) => live.value.some((one) => serviceOf(one) === service));
  if (twins.length === 0) return ok([]);

  // An earlier Idunn did not watch, so visitors may rely on the old project by now.
  const stopped = note.stopped === undefined ? null : await stopForGood(context, twins);
  const services = [...new Set(twins.map(({ service }) => service))].join(', ');
  return ok([
    `Something has started ${services} of the old project ${from} again, and ${target} lacks what was written there. ` +
      `${stopped?.ok ? 'Idunn has stopped that' : 'It runs now'}. Turn off what starts it, and then run ` +
      `docker compose -p ${from} down, which keeps its volumes.`,
  ]);
}

function hasRestarted(container: PlainContainer, { stopped }: MoveNote): boolean {
  if (container.isOneOff) return false;
  if (stopped === undefined) return container.isRunning;
  // Compose names a project after its folder, so another app may get this name. A manager's names are unique.
  const isSameProject = directoryOf([container]) === stopped.directory || managerOf(container) !== null;
  return isSameProject && (container.isRunning || Date.parse(container.startedAt) > stopped.atMs);
}
