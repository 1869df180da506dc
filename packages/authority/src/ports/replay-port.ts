import type { Plan } from '@idunn/config';
import type { Digest, Outcome } from '@idunn/kernel';
import type { ReleaseProgress } from '@idunn/release';
import { z } from 'zod';

/** The most requests of one replay. */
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
      }),
    )
    .max(REPLAY_LIMIT)
    .readonly(),
  /** A page is asked again for as long as it is this. */
  repeated: z.enum(['failing', 'working']),
});
export type ReplayOrders = z.infer<typeof replayOrdersSchema>;

/** The last response to a request. All responses before it had a fault too, or all had none. */
export const replayedPageSchema = z.object({
  status: z.int().nullable(),
  /** A status of 500 or more, no complete response in time, or a connection that ended before that. */
  fault: z.enum(['error', 'hang', 'drop']).nullable(),
  location: z.string().nullable(),
  /** Meanwhile the program tried in vain to open a connection. */
  neededNetwork: z.boolean(),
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
  /** The schema that they find. */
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
  /** The time on the copies. */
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
  /** Set if the start is also the rehearsal. It then has this long, and all checks of a rehearsal come first. */
  readonly rehearsalMs?: number;
}

/** What a passed start on a copy tells a replay. */
export interface ReplayedStart {
  /** Without the requests. */
  readonly programMs?: number;
  readonly pages?: readonly ReplayedPage[];
  readonly requestsMs?: number;
}

/** Runs `rehearse`, if possible with the requests. The replay of these builds then needs no start of its own. */
export type RehearseWithReplay = <T extends ReplayedStart>(
  builds: ReplayedBuilds,
  rehearse: (replay?: ConfinedReplay) => Promise<Outcome<T>>,
  signal: AbortSignal,
) => Promise<Outcome<T>>;
