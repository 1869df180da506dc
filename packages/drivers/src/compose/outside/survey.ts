// Looks at each outside place of a project, and decides whether its copies hold it.
import { readFile, realpath, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { freeBytesAt, isWithin } from '@idunn/kernel';
import { sizeText } from '@idunn/kernel/helper';
import { runToEnd } from '@idunn/kernel/programs';
import { isThere } from '@idunn/kernel/state-files';
import { type MountInfo, type OutsidePlace, parseMounts } from '@idunn/stores';
import { entryOfPlace, OUTSIDE } from '@idunn/stores/exact';
import type { ComposeContext } from '../context.ts';
import { roomToGrowAt } from '../data/room.ts';
import { snapshotPaths } from '../data/snapshot-place.ts';
import { LABEL, projectName } from '../names.ts';
import {
  type FoundPlace,
  findPlaces,
  listContainers,
  type MountingContainer,
  ON_NETWORK,
  type PlannedStorage,
  projectOfContainer,
} from './find.ts';
import { fitting, isOfSystem, isOnNetwork, overlaps } from './judge.ts';

/** A place that takes longer to measure is too large, or too slow, to copy during a freeze. */
const MEASURE_LIMIT_MS = 60_000;
/** Half of what one backup may hold, which leaves room for the project's other data. */
const ENTRIES_LIMIT = 500_000;
const NAME_LIMIT_BYTES = 255;

export interface SurveyOrder extends PlannedStorage {
  readonly target: string;
  readonly root: string;
  readonly backupRoot?: string | undefined;
  /** The places that the operator has excluded. */
  readonly excluded: readonly string[];
  /** The places that the operator wants copied, even on a network, of the system or shared. */
  readonly included: readonly string[];
  /** The project of plain Compose that this one takes over. */
  readonly takeOver?: string | undefined;
  /** Set to measure nothing, and to go by what an earlier look has found. */
  readonly measured?: readonly OutsidePlace[] | undefined;
}

export interface SurveyedPlace extends OutsidePlace {
  /** Where its size can be measured. */
  readonly path: string | null;
  /** The running containers of others that write there too. */
  readonly sharedWith: readonly string[];
}

interface Machine {
  readonly mounts: readonly MountInfo[];
  readonly engine: string | null;
  /** Idunn's own directories. */
  readonly own: readonly string[];
  readonly others: readonly MountingContainer[];
}

export async function surveyPlaces(context: ComposeContext, order: SurveyOrder): Promise<readonly SurveyedPlace[]> {
  if (order.unprotected.length === 0) return [];
  const all = (await listContainers(context)) ?? [];
  const isOwn = (one: MountingContainer): boolean => projectOfContainer(one) === projectName(context, order.target);
  const isOther = (one: MountingContainer): boolean =>
    one.State === 'running' &&
    !isOwn(one) &&
    one.Labels?.[LABEL.copy] === undefined &&
    (order.takeOver === undefined || projectOfContainer(one) !== order.takeOver);
  const own = [...Object.values(context.directories), order.root, order.backupRoot ?? order.root];
  const machine: Machine = {
    mounts: parseMounts(await readFile('/proc/self/mountinfo', 'utf8')),
    engine: await context.engine.storeDirectory(),
    own: await Promise.all(own.map(realOf)),
    others: all.filter(isOther),
  };
  const found = await findPlaces(context, order, { all, own: all.filter(isOwn) });
  const places = (await Promise.all(found.map((place) => lookAt(place, order, machine)))).flat();
  const judged = order.measured ? places.map(asMeasured(order.measured)) : await withRoom(places, order);
  return judged.filter((place) => !judged.some((outer) => holds(outer, place)));
}

/** Whether a copy of `outer` has `inner` at the path that its name suggests. */
const holds = (outer: SurveyedPlace, inner: SurveyedPlace): boolean =>
  outer !== inner &&
  outer.leftOut === undefined &&
  isWithin(inner.name, outer.name) &&
  inner.source === outer.source + inner.name.slice(outer.name.length);

/** A path that does not exist yet keeps its name. */
const realOf = (path: string): Promise<string> => realpath(path).catch(() => path);

/** The list is empty for a socket, a pipe or a device, which holds no data. */
async function lookAt(found: FoundPlace, order: SurveyOrder, machine: Machine): Promise<readonly SurveyedPlace[]> {
  const { name, path } = found;
  const without = (leftOut: string): SurveyedPlace => ({ name, path, source: null, leftOut, sharedWith: [] });
  if (order.excluded.includes(name)) return [{ ...without('is excluded by the binding'), isExcluded: true }];
  if (found.path === null) return [without(found.because)];
  const isWanted = order.included.includes(name);
  // Check the name before the disk, because a call to a share that is away may never return.
  if (!isWanted && isOnNetwork(found.path, machine.mounts)) return [without(ON_NETWORK)];
  const source = await realOf(found.path);
  const status = await stat(source).catch(() => null);
  if (status !== null && !status.isDirectory() && !status.isFile()) return [];
  if (source === '/' || (!isWanted && isOfSystem(source, machine.engine))) return [without('belongs to the system')];
  if (machine.own.some((one) => overlaps(source, one))) return [without('overlaps Idunn’s own files')];
  if (!isWanted && isOnNetwork(source, machine.mounts)) return [without(ON_NETWORK)];
  if (Buffer.byteLength(entryOfPlace(name)) > NAME_LIMIT_BYTES) return [without('has too long a path')];
  // A tool that mounts a directory above, such as a file manager, does not make every folder a shared one.
  const writers = machine.others.filter(({ Mounts }) =>
    Mounts?.some(
      ({ Name, Source, RW }) => RW && (Name === name || [source, name].some((top) => isWithin(Source, top))),
    ),
  );
  const sharedWith = isWanted ? [] : writers.map(({ Names }) => Names?.[0]?.slice(1) ?? 'a container');
  return [{ name, path, source, sharedWith }];
}

const asMeasured =
  (measured: readonly OutsidePlace[]) =>
  (place: SurveyedPlace): SurveyedPlace => ({
    ...measured.find(({ name, source }) => name === place.name && source === place.source),
    ...place,
  });

/** Leaves out what does not fit. A place that the snapshot holds has its room, and is not measured again. */
async function withRoom(places: readonly SurveyedPlace[], { root }: SurveyOrder): Promise<readonly SurveyedPlace[]> {
  const isHeld = ({ name }: SurveyedPlace): boolean =>
    isThere(join(snapshotPaths({ root }).to, OUTSIDE, entryOfPlace(name)));
  const fresh = places.filter((place) => place.source !== null && isThere(place.source) && !isHeld(place));
  if (fresh.length === 0) return places;
  const measured = await Promise.all(
    fresh.map(async (place) => {
      const [bytes, entries] = await Promise.all([
        measureWithDu(place.source, 'bytes'),
        measureWithDu(place.source, 'entries'),
      ]);
      return { place, entries, bytes: bytes === null || (entries ?? 0) > ENTRIES_LIMIT ? Infinity : bytes };
    }),
  );
  let disk = root;
  while (!isThere(disk)) disk = dirname(disk);
  const freeBytes = await freeBytesAt(disk);
  const fits = fitting(measured, freeBytes - roomToGrowAt(disk));
  return places.map((place) => {
    const one = measured.find((candidate) => candidate.place === place);
    if (one === undefined || fits.includes(one)) return place;
    if ((one.entries ?? 0) > ENTRIES_LIMIT) return { ...place, leftOut: `has more than ${ENTRIES_LIMIT} files` };
    if (one.bytes === Infinity) return { ...place, leftOut: 'cannot be read within a minute' };
    return { ...place, leftOut: `does not fit: its copies would leave too little of ${sizeText(freeBytes)} free` };
  });
}

/**
 * Returns `null` if the path cannot be read in time. `diskUsage` would not do: a call to a share that is away may never
 * return, and only a child process can then be ended.
 */
export async function measureWithDu(
  path: string | null,
  unit: 'bytes' | 'entries',
  limitMs: number = MEASURE_LIMIT_MS,
): Promise<number | null> {
  if (path === null) return null;
  const args = ['--summarize', '--dereference-args', unit === 'bytes' ? '--block-size=1' : '--inodes', '--', path];
  const env = { PATH: '/usr/bin:/bin', LC_ALL: 'C' };
  const { stdout, stderr } = await runToEnd('du', args, { env, signal: AbortSignal.timeout(limitMs) });
  // `du` also fails for a file that an app deletes meanwhile, and its sum is then good enough.
  const sum = /^\d+(?=\t)/.exec(stdout)?.[0];
  return sum === undefined || stderr.includes('Permission denied') ? null : Number(sum);
}
