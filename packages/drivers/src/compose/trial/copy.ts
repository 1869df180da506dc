// Gives one caller at a time access to a project's copy, and cleans up afterwards.
import { rename } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { freeBytesAt, messageOf, type Outcome, ok } from '@idunn/kernel';
import { backgroundWork } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { unmountLayers } from '@idunn/stores';
import { makeDirectory, namesIn } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { copyPlacement, LABEL, type ProjectPlacement, projectDirectory } from '../names.ts';
import { containersWith } from '../run/engine-api.ts';
import { removeResources } from '../run/resources.ts';
import { removeContainers } from '../run/stop.ts';
import { dropLayers } from './drop-layers.ts';

/**
 * A copy is kept if it has at least `leastBytes`, and the disk has `freeTimes` the room free that it takes. The next
 * rehearsal then writes only what differs.
 */
const KEEP_THRESHOLD = { leastBytes: 64 * 1_024 ** 2, freeTimes: 4 } as const;

export interface IsolatedCopy {
  readonly context: ComposeContext;
  readonly placement: ProjectPlacement;
  /** The directory for what stands in for the machine's paths. */
  readonly standIns: string;
  /** The size of the data, once it is copied. */
  size?: Readonly<{ bytes: number; linkedBytes: number }> | undefined;
  /** The copies of the projects that this one needs, once they are made. */
  providers?: readonly IsolatedCopy[];
  /** For such a provider's copy: the copy that it serves. */
  readonly sharesOn?: ProjectPlacement;
}

/**
 * For each copy's project name, a promise that resolves once its last use and its removal have ended. The key `SWEEP`
 * stands for the removal of leftovers, which runs alone.
 */
const turns = new WeakMap<ComposeContext, Map<string, Promise<void>>>();
const SWEEP = '';

const turnsOf = (context: ComposeContext): Map<string, Promise<void>> =>
  turns.get(context) ?? turns.set(context, new Map()).get(context) ?? new Map();

function takeTurn(
  context: ComposeContext,
  name: string,
  work: (earlierTurns: Promise<unknown>) => Promise<void>,
): void {
  const pendingTurns = turnsOf(context);
  // The clean-up of leftovers waits for all other work. Any other work waits for that clean-up, and for the last use of
  // the same copy.
  const earlierTurns = Promise.all(
    [...pendingTurns].flatMap(([other, end]) => (name === SWEEP || [SWEEP, name].includes(other) ? end : [])),
  );
  const turn = work(earlierTurns)
    .catch((error: unknown) => context.warn(`A copy of a project was not removed: ${messageOf(error)}`))
    .finally(() => pendingTurns.get(name) === turn && pendingTurns.delete(name));
  pendingTurns.set(name, turn);
}

const copiesDirectory = (context: ComposeContext, target: string): string =>
  join(projectDirectory(context, target), 'copies');

/**
 * Runs `work` with exclusive access to a copy. With `data`, the copy uses that directory, and the call waits for the
 * removal of its containers. Otherwise the copy gets its own directory, and is cleaned up in the background.
 */
export function onCopy<T>(
  context: ComposeContext,
  request: { readonly target: string; readonly data?: string; readonly kind?: 'upgrade' | 'look' },
  work: (copy: IsolatedCopy) => Promise<T>,
): Promise<T> {
  const { target, data, kind = data === undefined ? 'trial' : 'backup' } = request;
  const directory = join(copiesDirectory(context, target), kind);
  const placement = copyPlacement(context, target, kind, data ?? join(directory, 'data'));
  const copy: IsolatedCopy = { context, placement, standIns: join(directory, 'stand-ins') };
  const leaveQueue = backgroundWork.getStore()?.enterQueue();
  return new Promise((resolve) => {
    takeTurn(context, placement.name, async (earlierTurns) => {
      await earlierTurns;
      leaveQueue?.();
      const result = makeDirectory(directory).then(() => work(copy));
      await result.catch(() => undefined);
      if (data === undefined) resolve(result);
      await removeCopy(copy, directory).finally(() => resolve(result));
    });
  });
}

/** Kills and removes the copy with this project name, or every copy of the fleet. */
async function removeFromDocker(context: ComposeContext, project?: string): Promise<Outcome<unknown>> {
  const labels = { [LABEL.fleet]: context.fleet, [LABEL.copy]: 'true', ...(project && { [LABEL.project]: project }) };
  const containers = await containersWith(context, labels);
  if (!containers.ok) return containers;
  const removed = await removeContainers(context, { target: '', isCopy: true }, containers.value, 0);
  return removed.ok ? removeResources(context, labels) : removed;
}

/**
 * Removes a directory whose path the next copy needs. If that fails, it moves the directory aside, so that it blocks no
 * rehearsal. The next daemon tries again to remove it.
 */
async function vacate(context: ComposeContext, directory: string): Promise<void> {
  try {
    await removeTree(directory);
  } catch (error) {
    const aside = join(dirname(directory), context.ids.fresh('left'));
    await rename(directory, aside);
    context.warn(`A copy of a project was not removed, and is now in ${aside}: ${messageOf(error)}`);
  }
}

async function vacateCopy(context: ComposeContext, directory: string): Promise<void> {
  try {
    await dropLayers(directory);
  } finally {
    await vacate(context, directory);
  }
}

/** Removes the containers, the overlay and the stand-ins, so that the next start finds none of them. */
export async function clearCopy(copy: IsolatedCopy): Promise<Outcome<'cleared'>> {
  const { context, placement, standIns } = copy;
  // The providers go first, because they are in a network of this copy.
  for (const provider of copy.providers ?? []) {
    const cleared = await clearCopy(provider);
    if (!cleared.ok) return cleared;
  }
  copy.providers = [];
  const removed = await removeFromDocker(context, placement.name);
  if (!removed.ok) return removed;
  await unmountLayers(join(dirname(standIns), 'data'));
  await vacate(context, standIns);
  return ok('cleared');
}

async function removeCopy(copy: IsolatedCopy, directory: string): Promise<void> {
  const sizes = [copy, ...(copy.providers ?? [])].flatMap(({ size }) => size ?? []);
  const bytes = sizes.reduce((sum, size) => sum + size.bytes, 0);
  const takenBytes = sizes.reduce((rest, size) => rest - size.linkedBytes, bytes);
  const cleared = await clearCopy(copy);
  await removeTree(copy.placement.privateDirectory);
  if (!cleared.ok) throw new Error(`${cleared.refusal.reason} The next rehearsal removes it.`);
  // What a person did on the copy of a look must not stay on the disk, and no rehearsal uses that directory.
  const isKept =
    basename(directory) !== 'look' &&
    bytes >= KEEP_THRESHOLD.leastBytes &&
    (await freeBytesAt(directory)) >= KEEP_THRESHOLD.freeTimes * takenBytes;
  if (!isKept) await vacateCopy(copy.context, directory);
}

/** Deletes the data that is kept for the next rehearsal, once the copy's present use has ended. */
export const dropTrialCopy = (context: ComposeContext, target: string): Promise<void> =>
  new Promise((resolve) => {
    takeTurn(context, copyPlacement(context, target, 'trial', '').name, (earlierTurns) =>
      earlierTurns.then(() => vacateCopy(context, join(copiesDirectory(context, target), 'trial'))).finally(resolve),
    );
  });

/** Removes the copies that an earlier daemon left. No rehearsal begins before that has ended. */
export function removeLeftoverCopies(context: ComposeContext): void {
  takeTurn(context, SWEEP, async (earlierTurns) => {
    await earlierTurns;
    const removed = await removeFromDocker(context);
    if (!removed.ok) throw new Error(`${removed.refusal.reason} The next rehearsal removes it.`);
    for (const target of await namesIn(dirname(projectDirectory(context, 'any')))) {
      const copies = copiesDirectory(context, target);
      for (const name of await namesIn(copies)) await vacateCopy(context, join(copies, name));
      for (const kind of ['trial', 'backup', 'upgrade', 'look'])
        await removeTree(copyPlacement(context, target, kind, '').privateDirectory);
    }
  });
}

/** Deletes the copies that were kept for the next rehearsal. It spares those that are in use. */
export async function removeKeptCopies(context: ComposeContext): Promise<void> {
  for (const target of await namesIn(dirname(projectDirectory(context, 'any')))) {
    const copies = copiesDirectory(context, target);
    for (const kind of await namesIn(copies)) {
      const { name } = copyPlacement(context, target, kind, '');
      if (turnsOf(context).has(name) || turnsOf(context).has(SWEEP)) continue;
      takeTurn(context, name, () => vacateCopy(context, join(copies, kind)));
      await turnsOf(context).get(name);
    }
  }
}

/** Resolves once every copy that is in use now has been removed. */
export async function copiesRemoved(context: ComposeContext): Promise<void> {
  await Promise.all(turnsOf(context).values());
}
