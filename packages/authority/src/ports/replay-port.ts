import type { Plan } from '@idunn/config';
import type { Digest, Outcome } from '@idunn/kernel';
import type { ReleaseProgress } from '@idunn/release';
import { z } from 'zod';

/** The maximum number of requests in one replay. */
export const REPLAY_LIMIT = 200;
/** How long the requests may take: the rehearser's limit, one last request, and the wait for the program's log. */
export const REPLAY_MS = 90_000;

export const replayOrdersSchema = z.strictObject({
  requests: z
    .array(
      z.strictObject({
        method: z.enum(['GET', 'HEAD']),
        path: z.string().regex(/^\/[!-~]*$/),
        headers: z.record(z.string(), z.string()),
        timeoutMs: z.int().positive(),
        /** The further website that gets the request. Absent for the route's first website. */
        website: z.string().exactOptional(),
      }),
    )
    .max(REPLAY_LIMIT)
    .readonly(),
  /** Says which pages are requested again: those that keep failing, or those that keep working. */
  repeated: z.enum(['failing', 'working']),
});
export type ReplayOrders = z.infer<typeof replayOrdersSchema>;

/** The last response to a request. If it has a fault, so had all earlier tries. If it has none, neither had they. */
export const replayedPageSchema = z.object({
  status: z.int().nullable(),
  /**
   * `error` is a status of 500 or more. `hang` means that no complete response came in time. `drop` means that the
   * connection ended before the response was complete.
   */
  fault: z.enum(['error', 'hang', 'drop']).nullable(),
  location: z.string().nullable(),
  /** During the request, the program tried and failed to open a connection. */
  neededNetwork: z.boolean(),
  /** 0 for a page that was not requested, although a later one was. */
  tries: z.int(),
  /** What the program printed for a page with a fault, without secrets. */
  output: z.array(z.string()).readonly().default([]),
});
export type ReplayedPage = z.infer<typeof replayedPageSchema>;

export interface ReplayedBuild {
  readonly plan: Plan;
  readonly release: Digest;
  /** Indexes into the plan's migrations, which run on the copy first. */
  readonly migrations: readonly number[];
  /** The schema that the state has before those migrations. */
  readonly from?: string | undefined;
}

export interface ReplaySummary {
  /** What was tried, or why nothing was. */
  readonly note: string;
  readonly warnings: readonly string[];
  /** How many pages were tried. Absent if none was. */
  readonly tried?: number;
  /** Set if both builds failed a page. */
  readonly hasFailedAlike?: true;
  /** How long the work on the copies took. */
  readonly tookMs?: number;
}

export interface ReplayedBuilds {
  readonly candidate: ReplayedBuild;
  readonly live: ReplayedBuild;
}

/** Tries a build with real requests, on a copy of its state. Only a page that the build breaks gives a refusal. */
export type ReplayPort = (
  builds: ReplayedBuilds,
  signal: AbortSignal,
  progress: ReleaseProgress,
) => Promise<Outcome<ReplaySummary>>;

/** Requests for a program on a copy. Its sandbox hides `hidden`, beside the paths that the host hides. */
export interface ConfinedReplay extends ReplayOrders {
  readonly hidden: readonly string[];
  /**
   * Set if this start also serves as the rehearsal. The value is the rehearsal's time limit, and all of the rehearsal's
   * checks run before the requests.
   */
  readonly rehearsalMs?: number;
}

/** The results of a successful start on a copy, as far as a replay needs them. */
export interface ReplayedStart {
  /** How long the program ran, excluding the time for the requests. */
  readonly programMs?: number;
  readonly pages?: readonly ReplayedPage[];
  readonly requestsMs?: number;
}

/**
 * Runs `rehearse`, and passes it the replay's requests if possible. The later replay of these builds then does not have
 * to start the program again.
 */
export type RehearseWithReplay = <T extends ReplayedStart>(
  builds: ReplayedBuilds,
  rehearse: (replay?: ConfinedReplay) => Promise<Outcome<T>>,
  signal: AbortSignal,
) => Promise<Outcome<T>>;
