// Makes sure that no container stays frozen (C3). The daemon notes the containers before each freeze, so that it or the
// next daemon can thaw them.
import { join } from 'node:path';
import { type Outcome, ok, parseJsonOrNull, Turns } from '@idunn/kernel';
import { makeDirectory, namesIn, placePrivate, readIfThere, unlinkIfThere } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { LABEL, projectName, serviceIn } from '../names.ts';
import { controlOf, type Freezable, thawAll } from './freezer.ts';

type Machine = Pick<ComposeContext, 'fleet' | 'directories' | 'engine'>;

/** The directory with the notes on frozen containers. It need not survive a reboot, because no freeze does. */
const notesIn = ({ directories }: Machine): string => join(directories.runtime, 'frozen');

/**
 * Lists the project's running containers. A container that a person has paused is left out, so that it stays paused.
 */
export async function runningContainers(
  machine: Machine,
  target: string,
  project: string = projectName(machine, target),
): Promise<Outcome<readonly Freezable[]>> {
  const listed = await machine.engine.list({ [LABEL.project]: project });
  if (!listed.ok) return listed;
  const running = listed.value.filter(({ State }) => State === 'running');
  const containers: Freezable[] = [];
  for (const found of await Promise.all(running.map(({ Id }) => machine.engine.inspect(Id)))) {
    if (!found.ok) return found;
    if (found.value === null || found.value.State.Pid === 0) continue;
    const { Id: id, State, Config } = found.value;
    const service = serviceIn(Config.Labels).service || id;
    containers.push({ id, service, pid: State.Pid, control: controlOf(State.Pid, id) });
  }
  return ok(containers);
}

const freezes = new Turns();

/**
 * Runs `work` while no other freeze of the project is under way. Of two freezes, the first to end would thaw the
 * containers during the other. And Docker starts no command in a frozen container.
 */
export const betweenFreezes = <T>({ fleet }: Machine, target: string, work: () => Promise<T>): Promise<T> =>
  freezes.take(`${fleet} ${target}`, work);

/** Runs work that may freeze the containers. They are thawed afterwards, however it has ended. */
export async function withThaw<T>(
  machine: Machine,
  target: string,
  containers: readonly Freezable[],
  work: () => Promise<T>,
): Promise<T> {
  await makeDirectory(notesIn(machine));
  await placePrivate(join(notesIn(machine), target), JSON.stringify(containers));
  try {
    return await work();
  } finally {
    await thawNoted(machine, target);
  }
}

async function thawNoted(machine: Machine, target: string): Promise<void> {
  const file = join(notesIn(machine), target);
  const containers = (parseJsonOrNull((await readIfThere(file)) ?? '') ?? []) as unknown as readonly Freezable[];
  if (await thawAll(machine.engine.socket, containers)) await unlinkIfThere(file);
}

/** Thaws what an earlier daemon left frozen. */
export async function thawProjects(machine: Machine): Promise<void> {
  for (const target of await namesIn(notesIn(machine))) await thawNoted(machine, target);
}
