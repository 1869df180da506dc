import type { FleetStatus, TargetStatus } from '@idunn/client';
import { useSyncExternalStore } from 'react';
import { followInto } from './follow.ts';
import { type LiveConnection, LiveStore } from './store.ts';

const store = new LiveStore();

export const followFleet = (signal: AbortSignal): void => followInto(store, signal);

/** A component is drawn again only if what it selects is another value than before. */
export const useLive = <T>(select: (live: LiveStore) => T): T =>
  useSyncExternalStore(store.subscribe, () => select(store));

/** `null` until the first whole status has come. The shell shows no view before that. */
export const useFleet = (): FleetStatus | null => useLive((live) => live.fleet);
export const useTarget = (name: string): TargetStatus | null => useLive((live) => live.target(name));
export const useTargetNames = (): readonly string[] => useLive((live) => live.names);
/** Changes with every change of a target. */
export const useTargets = (): readonly TargetStatus[] => useLive((live) => live.targets);
export const useConnection = (): LiveConnection => useLive((live) => live.connection);
export const useIsStale = (): boolean => useLive((live) => live.connection.state !== 'live');
