import type { RouteMember } from '@idunn/authority';
import type { Clock, Timers } from '@idunn/kernel';
import type { Log } from '../log.ts';
import type { Observations } from './observations.ts';
import type { SettingsCache } from './settings-cache.ts';

/** What a route needs of its router. */
export interface RouteSurroundings {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: Log;
  readonly observations: Observations;
  readonly settings?: SettingsCache;
  readonly drained: (route: string, member: RouteMember) => void;
  /** Called when internal faults on a route begin to repeat, and when they stop. */
  readonly faults: () => void;
  /** Called when the first request waits for a service that sleeps. */
  readonly wanted?: () => void;
}
