import { startsWithMark } from '@idunn/kernel/messages';
import type { Entry } from '../world/ledger.ts';
import type { World } from '../world/world.ts';
import { stopIntent } from './down.ts';
import type { Judged, Violation } from './types.ts';

/** The entries between the backup and its restore. Idunn's knowledge of them was lost with the records. */
export function forgottenEvents(world: World): ReadonlySet<Entry> {
  const entries = world.ledger.entries;
  const restoreIndex = entries.findIndex(({ kind }) => kind === 'restored');
  const backupIndex = entries.findLastIndex(({ kind }, index) => kind === 'backed-up' && index < restoreIndex);
  return new Set(restoreIndex === -1 ? [] : entries.slice(backupIndex, restoreIndex));
}

/**
 * Launches whose records were lost in a restore. Idunn cannot know of them, unless it issues the same one again, such
 * as a spare that the older records still hold.
 */
export function forgotten(world: World): ReadonlySet<string> {
  const forgetting = new Forgetting(world);
  for (const entry of world.ledger.entries) forgetting.take(entry);
  return forgetting.forgotten;
}

/** Like `forgotten`, but updated while walking the ledger. A launch counts as forgotten until it is issued again. */
export class Forgetting {
  readonly forgotten: Set<string>;
  #isBack = false;

  constructor(world: World) {
    this.forgotten = issuedIn([...forgottenEvents(world)]);
  }

  take(entry: Entry): void {
    if (entry.kind === 'restored') this.#isBack = true;
    if (this.#isBack && this.forgotten.size > 0) for (const id of issuedIn([entry])) this.forgotten.delete(id);
  }
}

const issuedIn = (entries: readonly Entry[]): Set<string> =>
  new Set(
    entries.flatMap((entry) =>
      entry.kind === 'durable' ? entry.mutations.flatMap(({ key }) => (key.kind === 'activation' ? [key.id] : [])) : [],
    ),
  );

/**
 * Checks I1 after the records were restored from a backup. A live process that the records do not know must keep its
 * lease, and must not be stopped while it has the lease. It stays unknown even if Idunn records its launch again,
 * because that record does not show what it was granted. A launch that was granted nothing counts as known.
 */
export function restored(world: World): readonly Violation[] {
  const worldEvents = [...forgottenEvents(world)];
  const granted = new Set(worldEvents.flatMap((entry) => (entry.kind === 'row' ? [entry.activation] : [])));
  const unrecorded = new Set([...issuedIn(worldEvents)].filter((id) => granted.has(id)));
  const alive = new Set<string>();
  const holders = new Map<string, string | null>();
  let isRestored = false;

  return world.ledger.entries.flatMap((entry): Violation[] => {
    const violation = (detail: string): Violation[] => [{ of: 'I1', atMs: entry.atMs, detail }];
    switch (entry.kind) {
      case 'restored':
        isRestored = true;
        return [];
      case 'durable': {
        // An operator who takes a target down asks to stop all its processes, recorded or not.
        const stoppedTarget = isRestored ? stopIntent(entry)?.target : undefined;
        if (stoppedTarget === undefined) return [];
        for (const id of alive) if (world.activations.get(id)?.target === stoppedTarget) unrecorded.delete(id);
        return [];
      }
      case 'started':
        alive.add(entry.activation);
        return [];
      case 'ended': {
        alive.delete(entry.activation);
        const hasLease = [...holders.values()].includes(entry.activation);
        if (!isRestored || !entry.asked || !hasLease || !unrecorded.has(entry.activation)) return [];
        return violation(`${entry.activation} held the lease and was ended, and no record knew of it`);
      }
      case 'row': {
        const previousHolder = holders.get(entry.store) ?? null;
        holders.set(entry.store, entry.activation);
        if (!isRestored || previousHolder === null || previousHolder === entry.activation) return [];
        if (!unrecorded.has(previousHolder) || !alive.has(previousHolder)) return [];
        return violation(`the lease was taken from ${previousHolder}, which lives, and no record knew of it`);
      }
      default:
        return [];
    }
  });
}

/** The incidents that Idunn opens when restored records do not know the process that is there. */
const BLOCKING_INCIDENTS: ReadonlySet<string> = new Set([
  'lease-row-unexpected',
  'projection-foreign',
  'unrecorded-process',
]);

/**
 * Whether Idunn has blocked the target and opened an incident, because its restored records do not know what runs
 * there. Blocking avoids a second writer (I1). An incident with the mark `unrecorded` only reports a process, and
 * blocks nothing.
 */
export const isHeld = ({ scenario, incidents }: Judged, target: string): boolean =>
  scenario.restored !== undefined &&
  incidents.some(
    ({ subject, code, detail }) =>
      subject === target && BLOCKING_INCIDENTS.has(code) && !startsWithMark(detail, 'unrecorded'),
  );
