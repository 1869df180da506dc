// Decides which idle services fall asleep, which wake, and in what order. Pure.

import type { Sleep } from '@idunn/drivers';
import type { Headroom } from '@idunn/system';

export type SleepPhase = Sleep['phase'];

/** What the bindings and plans say about a service. */
export interface SleepRelations {
  /** The services that this one needs while it is awake. */
  readonly providers: readonly string[];
  /** The service's app and the app's parts, which wake with it. Empty for a part that has no visitors of its own. */
  readonly family: readonly string[];
  /** How long the service must be idle before it sleeps, or `null` if it never does. */
  readonly sleepAfterMs: number | null;
  readonly isPreview: boolean;
}

/** A snapshot of a service that is up, whether awake or asleep. */
export interface ServiceAtLook {
  readonly target: string;
  /** The service's sleep phase, or `null` while it is awake. */
  readonly phase: SleepPhase | null;
  readonly idleMs: number;
  /** Whether a request to the service is open or waiting, or Idunn is working on the service. */
  readonly isInUse: boolean;
  /** The router has confirmed that it holds the service's requests, or the service has no route. */
  readonly isHeld: boolean;
  readonly isStopped: boolean;
  /** Whether the service has been in its phase too long, or its restart is not going to succeed soon. */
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
  /** If set, memory is short, and no preview starts until another one has stopped. */
  readonly awaitsRoom: boolean;
}

const MIB = 1_048_576;
/**
 * Memory is short when less than this is available. That happens before the incident `memory-low` opens, and before
 * builds are cancelled.
 */
const ROOM = { share: 0.1, leastBytes: 128 * MIB, toStartBytes: 256 * MIB } as const;
/** A preview is evicted only after this much idle time, so that it stays awake between the requests of one page. */
const EVICT_AFTER_MS = 10_000;

function reach(from: readonly string[], next: (target: string) => readonly string[]): Set<string> {
  const visited = new Set(from);
  for (const target of visited) for (const other of next(target)) visited.add(other);
  return visited;
}

/** These services, and all that must be awake with them. */
export const neededBy = (relations: SleepEvidence['relations'], targets: readonly string[]): Set<string> =>
  reach(targets, (target) => [...(relations.get(target)?.providers ?? []), ...(relations.get(target)?.family ?? [])]);

/** Moves each service one phase towards what is needed. Providers wake first and fall asleep last. */
export function decideSleep(evidence: SleepEvidence): SleepDecision {
  const { services, relations } = evidence;
  const providersOf = (target: string): readonly string[] => relations.get(target)?.providers ?? [];
  // Services in a cycle do not wait for each other.
  const dependsOn = (service: ServiceAtLook, other: ServiceAtLook): boolean =>
    providersOf(service.target).includes(other.target) && !reach([other.target], providersOf).has(service.target);
  const isPreview = (target: string): boolean => relations.get(target)?.isPreview === true;
  const idleLimit = ({ target }: ServiceAtLook): number | null => relations.get(target)?.sleepAfterMs ?? null;
  const neededIf = (test: (one: ServiceAtLook) => boolean): Set<string> =>
    neededBy(relations, [...evidence.pinned, ...services.filter(test).map(({ target }) => target)]);
  const mustRun = (service: ServiceAtLook): boolean =>
    service.isInUse || idleLimit(service) === null || service.phase === 'waking' || service.phase === 'failed';
  const isRecent = (one: ServiceAtLook, limitMs: number): boolean => one.phase !== 'asleep' && one.idleMs < limitMs;
  const needed = neededIf((one) => mustRun(one) || isRecent(one, idleLimit(one) ?? 0));

  // When memory is short, evict the preview that has been idle longest, unless another is already stopping.
  const previews = services.filter(({ target }) => isPreview(target));
  const isStarting =
    evidence.pinned.some(isPreview) || previews.some((one) => one.phase === 'asleep' && needed.has(one.target));
  const lacksMemory = isShort(evidence.memory, isStarting);
  const isStopping = previews.some((one) => !needed.has(one.target) && !one.isStopped && !one.isStalled);
  const keptAwake = neededIf((one) => mustRun(one) || isRecent(one, isPreview(one.target) ? EVICT_AFTER_MS : Infinity));
  const [idlest] = previews
    .filter(({ target }) => needed.has(target) && !keptAwake.has(target))
    .filter(({ target, phase }) => phase === null && relations.get(target)?.family[0] === target)
    .toSorted((a, b) => b.idleMs - a.idleMs);
  const evicted = lacksMemory && !isStopping ? (relations.get(idlest?.target ?? '')?.family ?? []) : [];
  const awaitsRoom = lacksMemory && (isStopping || evicted.length > 0);

  function nextOf(service: ServiceAtLook): SleepPhase | null {
    const isNeeded = needed.has(service.target);
    switch (service.phase) {
      case null:
        return isNeeded || services.some((other) => !other.isStopped && dependsOn(other, service)) ? null : 'drowsy';
      case 'drowsy':
        return isNeeded ? null : service.isHeld ? 'asleep' : 'drowsy';
      case 'asleep': {
        if (!isNeeded || (awaitsRoom && isPreview(service.target))) return 'asleep';
        return services.every((other) => isOver(other.phase) || !dependsOn(service, other)) ? 'waking' : 'asleep';
      }
      case 'waking':
        return service.isStalled ? 'failed' : 'waking';
      case 'failed':
        return 'failed';
    }
  }
  const changes = services.flatMap((one) => (nextOf(one) === one.phase ? [] : [[one.target, nextOf(one)] as const]));
  return { changes, evicted, awaitsRoom };
}

/** Whether the wait for a service to wake is over: it is awake, or has failed to wake. */
export const isOver = (phase: SleepPhase | null): boolean => phase === null || phase === 'failed';

function isShort(memory: SleepEvidence['memory'], isStarting: boolean): boolean {
  if (memory === null) return false;
  const shareBytes = memory.totalBytes * ROOM.share;
  const toStartBytes = isStarting ? Math.min(ROOM.toStartBytes, shareBytes) : 0;
  return memory.availableBytes < Math.max(shareBytes, ROOM.leastBytes) + toStartBytes;
}
