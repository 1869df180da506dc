import type { FleetStatus, LiveMessage, TargetStatus } from '@idunn/client';
import { useSyncExternalStore } from 'react';
import { stream } from '../api.ts';
import { after, setDaemonTime } from '../clock.ts';
import { type LiveConnection, LiveStore } from './store.ts';

/** The daemon speaks every 2 s. */
const SILENCE_LIMIT_MS = 6_000;
const AFTER_REFUSAL_MS = 15_000;

const store = new LiveStore();

/** Keeps the store equal to the daemon's status until `signal` aborts. */
export async function followFleet(signal: AbortSignal): Promise<void> {
  const apply = (message: LiveMessage): void => {
    setDaemonTime(message.at);
    store.apply(message);
  };
  for (;;) {
    const refusal = await stream('/v1/live', apply, signal, {
      onLost: (why) => store.lose(why),
      silenceLimitMs: SILENCE_LIMIT_MS,
    });
    if (refusal === null) return;
    store.lose(refusal);
    await new Promise<void>((resolve) => after(AFTER_REFUSAL_MS, resolve));
  }
}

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
