import type { FleetStatus, TargetStatus } from '@idunn/client';
import { useSyncExternalStore } from 'react';
import { followInto } from './follow.ts';
import { type LiveConnection, LiveStore } from './store.ts';

const store = new LiveStore();

export const followFleet = (signal: AbortSignal): void => followInto(store, signal);

/** The app that this part belongs to, whose roles also apply to the part. A shared part has no such app. */
export function coveringApp(target: string): string | undefined {
  const status = store.target(target);
  return status?.isShared ? undefined : status?.partOf;
}

/** A component re-renders only when the value that it selects changes. */
export const useLive = <T>(select: (live: LiveStore) => T): T =>
  useSyncExternalStore(store.subscribe, () => select(store));

/** `null` until the first complete status arrives. The shell shows no view before that. */
export const useFleet = (): FleetStatus | null => useLive((live) => live.fleet);
export const useTarget = (name: string): TargetStatus | null => useLive((live) => live.target(name));
export const useTargetNames = (): readonly string[] => useLive((live) => live.names);
/** Changes whenever any target changes. */
export const useTargets = (): readonly TargetStatus[] => useLive((live) => live.targets);
export const useConnection = (): LiveConnection => useLive((live) => live.connection);
export const useIsStale = (): boolean => useLive((live) => live.connection.state !== 'live');
