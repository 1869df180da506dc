import type { ObservedRun, ObservedWrite, TrialObservation } from '@idunn/release';
import type { RehearsalOrders } from '../start/result.ts';

/** What the explorer needs beyond a rehearser's orders. */
export interface ExplorationOrders {
  /** The role of each of the `companions`, among which a trial also passes its migrations and commands. */
  readonly roles: readonly { readonly kind: ObservedRun['kind']; readonly timeoutMs: number }[];
  /** The port of an image that has a fixed one. */
  readonly port: number | undefined;
  readonly speaksHttp: boolean;
  readonly headers: Readonly<Record<string, string>>;
  readonly healthPath: string | null;
  readonly paths: readonly string[];
  /** The directories by which written files are reported. A path belongs to the first one that holds it. */
  readonly places: readonly (Pick<ObservedWrite, 'place' | 'store'> & { readonly path: string })[];
  /** The variables of a migration that will have no network, if the service has an empty Redis. */
  readonly withoutRedis?: Readonly<Record<string, string>>;
}

export type ExplorerOrders = RehearsalOrders & { readonly trial: ExplorationOrders };

export type ExplorerResult = Omit<TrialObservation, 'schema' | 'target' | 'commit' | 'placeholders'>;
