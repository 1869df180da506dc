// Tells the engine what the markers mean: a restored service is elsewhere, and an unread bucket stops starts.
import { type FreezePort, type HomePort, targetOf, WHOLE_FLEET } from '@idunn/authority';
import { digestJson, seen } from '@idunn/kernel';
import { type DaemonContext, OBSERVER_TARGET } from '../../core/context.ts';
import { type LastSeen, openLastSeen } from './last-seen.ts';
import { BOOT_WAIT_MS, MarkerWatch } from './marker-watch.ts';
import { hostIn, restoredElsewhere } from './markers.ts';

export interface BucketKnowledge {
  readonly lastSeen: LastSeen;
  readonly watch: MarkerWatch;
  readonly isRestoredElsewhere: (target: string) => boolean;
}

export async function openBucketKnowledge(context: DaemonContext): Promise<BucketKnowledge> {
  const lastSeen = await openLastSeen(context);
  const watch = new MarkerWatch({
    isConfigured: () => context.fleet.last.fleet.offsite !== undefined,
    seen: lastSeen,
    list: async (signal) => (await import('./actions.ts')).ownMarkers(context, signal),
    remove: async (markers, signal) => (await import('./actions.ts')).removeMarkers(context, markers, signal),
    clock: context.machine.clock,
    timers: context.machine.timers,
    log: (text) => context.log.warn({ part: 'offsite' }, text),
  });
  return { lastSeen, watch, isRestoredElsewhere: (target) => watch.markerOf(target) !== undefined };
}

export const withMarkers = (home: HomePort, watch: MarkerWatch, { fleet }: DaemonContext): HomePort => ({
  ...home,
  standing(target) {
    const marker = watch.markerOf(targetOf(target));
    if (marker === undefined) return home.standing(target);
    return { kind: 'elsewhere', machine: hostIn(marker.to), restored: restoredElsewhere(marker) };
  },
  subscribe(listener) {
    home.subscribe(listener);
    watch.onChange(() => {
      for (const target of new Set([...fleet.last.targets, ...watch.markers.map((one) => one.target)]))
        listener(target);
    });
  },
});

const NO_ANSWER = {
  reason: 'the off-site bucket has not said yet whether it was restored elsewhere while this machine was off',
  clearedBy: `wait for the bucket, at most ${BOOT_WAIT_MS / 60_000} minutes`,
};
const KEY_REVOKED = {
  reason: 'the key of the off-site bucket was revoked while this machine was off, so it may have been replaced',
  clearedBy: 'idunn offsite init URL with a key that works, or delete [offsite] from fleet.toml',
};

/**
 * Blocks starts after a boot while the daemon waits for the bucket. The wait is both a hold and a freeze, because a
 * restart and a deployment would each start on the old data.
 */
export function withBootWait(
  stops: FreezePort,
  watch: Pick<MarkerWatch, 'waitingSinceMs' | 'isKeyRevoked'>,
  { fleet }: DaemonContext,
): FreezePort {
  function waitOf(target: string): ReturnType<FreezePort['read']> | null {
    const sinceMs = watch.waitingSinceMs;
    if (sinceMs === null || target === OBSERVER_TARGET || target === WHOLE_FLEET) return null;
    if (fleet.last.fleet.bindings.get(targetOf(target))?.binding.region !== undefined) return null;
    const why = watch.isKeyRevoked ? KEY_REVOKED : NO_ANSWER;
    const since = new Date(sinceMs).toISOString();
    return Promise.resolve(seen({ by: 'idunn', ...why, since, record: digestJson(sinceMs) }));
  }
  const waiting: FreezePort = {
    ...stops,
    survey: async () => (watch.waitingSinceMs === null && stops.survey ? stops.survey() : waiting),
    read: (target, steward) => waitOf(target) ?? stops.read(target, steward),
    readHold: (target) => waitOf(target) ?? stops.readHold(target),
  };
  return waiting;
}
