// Finds out whether a version uses the data that it has not changed, and what it has begun in its containers instead.
import { basename, dirname, join } from 'node:path';
import type { CountedPlace, DataCounts } from '@idunn/authority';
import { pause } from '@idunn/kernel';
import { compareLooks, lookAtRoot, NO_COUNTS } from '@idunn/stores/counts';
import { kernelFile } from '@idunn/system';
import type { ComposeContext } from '../context.ts';
import type { Freezable } from '../data/freezer.ts';
import type { ComposeModel } from '../model.ts';
import { countOf, isDeclaredOneOff } from '../run/services.ts';
import { layersIn } from '../watch/layer.ts';
import { holdsOpen, mounts } from './containers.ts';

/** How long a program may take to open a database that the live version holds open. A worker has no health check. */
const OPEN_WAIT = { limitMs: 5_000, lookMs: 250 } as const;

/** The databases and folders that a container has made outside its volumes. */
export async function countLayer({ pid, service }: Freezable, signal: AbortSignal): Promise<DataCounts> {
  const [upper] = layersIn(kernelFile(`/proc/${pid}/mountinfo`));
  if (upper === undefined) return NO_COUNTS;
  const root = { name: service, base: dirname(upper), path: basename(upper), entersAll: true };
  const { places, folders } = compareLooks(null, await lookAtRoot(root, signal));
  const inContainer = { isInContainer: true } as const;
  return {
    places: places.flatMap((place) => (place.kind === 'sqlite' ? { ...place, ...inContainer } : [])),
    folders: folders.flatMap((folder) => (folder.path === '' ? [] : { ...folder, ...inContainer })),
    uncounted: [],
  };
}

/**
 * Whether the model runs more services than have a live container, running or not. A renamed service adds none, and
 * neither does a check or a job, which has no container of its own.
 */
export function addsServices(model: ComposeModel, live: readonly string[]): boolean {
  const lasts = (name: string): boolean => !isDeclaredOneOff(model, name);
  const running = Object.entries(model.services).filter(([name, service]) => lasts(name) && countOf(service) > 0);
  return running.length > new Set(live.filter(lasts)).size;
}

/** The running containers of one side, and its data directory. */
export interface ProjectSide {
  readonly containers: readonly Freezable[];
  readonly data: string;
}

export interface UnchangedDatabase {
  /** The root's path in the data directory, and the database's below it. */
  readonly root: string;
  readonly path: string;
  /** Whether the version has begun anything elsewhere. If not, it may simply open its database late. */
  readonly hasBegunElsewhere: boolean;
}

/** Tells by the open files what a version does with a SQLite database that it has not written. */
export async function useOf(
  { clock, timers }: ComposeContext,
  sides: { readonly live: ProjectSide; readonly copy: ProjectSide },
  { root, path, hasBegunElsewhere }: UnchangedDatabase,
  signal: AbortSignal,
): Promise<CountedPlace['use']> {
  const usersIn = ({ containers }: ProjectSide): readonly Freezable[] => containers.filter((one) => mounts(one, root));
  const isOpenIn = (side: ProjectSide): Promise<boolean> => holdsOpen(usersIn(side), join(side.data, root, path));
  if (await isOpenIn(sides.copy)) return 'used';
  if (!hasBegunElsewhere || usersIn(sides.copy).length === 0 || !(await isOpenIn(sides.live))) return 'untouched';
  for (const untilMs = clock.monotonicMs() + OPEN_WAIT.limitMs; clock.monotonicMs() < untilMs && !signal.aborted;) {
    await pause(timers, OPEN_WAIT.lookMs, signal);
    if (await isOpenIn(sides.copy)) return 'used';
  }
  return 'avoided';
}
