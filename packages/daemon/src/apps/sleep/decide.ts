// Decides which idle services fall asleep, which wake, and in what order. Pure.

import type { Sleep } from '@idunn/drivers';
import type { Headroom } from '@idunn/system';

export type SleepPhase = Sleep['phase'];

/** What the bindings and plans say about a service. */
export interface SleepRelations {
  /** The services that this one needs while it is awake. */
  readonly providers: readonly string[];
  /** Its app and the app's parts, which wake with it. Empty for a part that has no visitors of its own. */
  readonly family: readonly string[];
  /** How long the service must be idle before it sleeps, or `null` if it never does. */
  readonly sleepAfterMs: number | null;
  readonly isPreview: boolean;
}

/** A service that is up, at one look. */
export interface ServiceAtLook {
  readonly target: string;
  /** The service's sleep phase, or `null` while it is awake. */
  readonly phase: SleepPhase | null;
  readonly idleMs: number;
  /** A request is open or waits, or Idunn is at work on it. */
  readonly isInUse: boolean;
  /** The router has confirmed that it holds the service's requests, or the service has no route. */
  readonly isHeld: boolean;
  readonly isStopped: boolean;
  /** Its phase has lasted too long, or its restart is not going to succeed soon. */
  readonly isStalled: boolean;
}

export interface SleepEvidence {
  readonly services: readonly ServiceAtLook[];
  readonly relations: ReadonlyMap<string, SleepRelations>;
  /** The services that callers keep awake. They need not be up. */
  readonly pinned: readonly string[];
  readonly memory: Headroom['memory'];
}

export interface SleepDecision {
  readonly changes: readonly (readonly [target: string, phase: SleepPhase | null])[];
  /** The services that must make room in memory. They count as idle from now on. */
  readonly evicted: readonly string[];
  /** No preview starts until another one has stopped. */
  readonly awaitsRoom: boolean;
}

const MIB = 1_048_576;
/** Memory is short below this share. That is before `memory-low` opens, and before builds are cancelled. */
const ROOM = { share: 0.1, leastBytes: 128 * MIB, toStartBytes: 256 * MIB } as const;
/** The least idle time before a preview must make room. It must not fall asleep between the requests of one page. */
const EVICT_AFTER_MS = 10_000;

function reach(from: readonly string[], next: (target: string) => readonly string[]): Set<string> {
  const found = new Set(from);
  for (const target of found) for (const other of next(target)) found.add(other);
  return found;
}

/** These services, and all that must be awake with them. */
export const neededBy = (relations: SleepEvidence['relations'], targets: readonly string[]): Set<string> =>
  reach(targets, (target) => [...(relations.get(target)?.providers ?? []), ...(relations.get(target)?.family ?? [])]);

/** Moves each service one phase towards what is needed. Providers wake first and fall asleep last. */
export function decideSleep(e: SleepEvidence): SleepDecision {
  const { services, relations } = e;
  const providersOf = (target: string): readonly string[] => relations.get(target)?.providers ?? [];
  // Services in a cycle do not wait for each other.
  const follows = (one: ServiceAtLook, other: ServiceAtLook): boolean =>
    providersOf(one.target).includes(other.target) && !reach([other.target], providersOf).has(one.target);
  const isPreview = (target: string): boolean => relations.get(target)?.isPreview === true;
  const limitOf = ({ target }: ServiceAtLook): number | null => relations.get(target)?.sleepAfterMs ?? null;
  const neededIf = (test: (one: ServiceAtLook) => boolean): Set<string> =>
    neededBy(relations, [...e.pinned, ...services.filter(test).map(({ target }) => target)]);
  const isFirm = (one: ServiceAtLook): boolean =>
    one.isInUse || limitOf(one) === null || one.phase === 'waking' || one.phase === 'failed';
  const isRecent = (one: ServiceAtLook, limitMs: number): boolean => one.phase !== 'asleep' && one.idleMs < limitMs;
  const needed = neededIf((one) => isFirm(one) || isRecent(one, limitOf(one) ?? 0));

  const previews = services.filter(({ target }) => isPreview(target));
  const isStarting =
    e.pinned.some(isPreview) || previews.some((one) => one.phase === 'asleep' && needed.has(one.target));
  const isTight = isShort(e.memory, isStarting);
  const isLeaving = previews.some((one) => !needed.has(one.target) && !one.isStopped && !one.isStalled);
  const spared = neededIf((one) => isFirm(one) || isRecent(one, isPreview(one.target) ? EVICT_AFTER_MS : Infinity));
  const [oldest] = previews
    .filter(({ target }) => needed.has(target) && !spared.has(target))
    .filter(({ target, phase }) => phase === null && relations.get(target)?.family[0] === target)
    .toSorted((a, b) => b.idleMs - a.idleMs);
  const evicted = isTight && !isLeaving ? (relations.get(oldest?.target ?? '')?.family ?? []) : [];
  const awaitsRoom = isTight && (isLeaving || evicted.length > 0);

  function nextOf(one: ServiceAtLook): SleepPhase | null {
    const isNeeded = needed.has(one.target);
    switch (one.phase) {
      case null:
        return isNeeded || services.some((other) => !other.isStopped && follows(other, one)) ? null : 'drowsy';
      case 'drowsy':
        return isNeeded ? null : one.isHeld ? 'asleep' : 'drowsy';
      case 'asleep': {
        if (!isNeeded || (awaitsRoom && isPreview(one.target))) return 'asleep';
        return services.every((other) => isOver(other.phase) || !follows(one, other)) ? 'waking' : 'asleep';
      }
      case 'waking':
        return one.isStalled ? 'failed' : 'waking';
      case 'failed':
        return 'failed';
    }
  }
  const changes = services.flatMap((one) => (nextOf(one) === one.phase ? [] : [[one.target, nextOf(one)] as const]));
  return { changes, evicted, awaitsRoom };
}

/** Nobody has a reason to wait any longer for a service in this phase. */
export const isOver = (phase: SleepPhase | null): boolean => phase === null || phase === 'failed';

function isShort(memory: SleepEvidence['memory'], isStarting: boolean): boolean {
  if (memory === null) return false;
  const shareBytes = memory.totalBytes * ROOM.share;
  const toStartBytes = isStarting ? Math.min(ROOM.toStartBytes, shareBytes) : 0;
  return memory.availableBytes < Math.max(shareBytes, ROOM.leastBytes) + toStartBytes;
}
