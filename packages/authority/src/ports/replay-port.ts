import type { Plan } from '@idunn/config';
import type { Digest, Outcome } from '@idunn/kernel';
import type { ReleaseProgress } from '@idunn/release';
import { z } from 'zod';
import type { UpRequest } from '../records/up.ts';
import { checkOrdersSchema, checkResultSchema } from './check-result.ts';
import { dataCountsSchema } from './data-counts.ts';
import { followOrderSchema, landingSchema, pageAssetsSchema } from './followed-page.ts';
import { inspectedProcessSchema, processOrdersSchema } from './inspected-processes.ts';

/** The maximum number of requests from the access log in one replay. */
export const REPLAY_LIMIT = 200;
/** How long the requests may take: the rehearser's limit, one last request, and the wait for the program's log. */
export const REPLAY_MS = 90_000;

const replayedRequest = z.strictObject({
  method: z.enum(['GET', 'HEAD']),
  path: z.string().regex(/^\/[!-~]*$/),
  headers: z.record(z.string(), z.string()),
  timeoutMs: z.int().positive(),
  /** The further website that gets the request. Absent for the route's first website. */
  website: z.string().exactOptional(),
});

export const replayOrdersSchema = z.strictObject({
  requests: z.array(replayedRequest).max(REPLAY_LIMIT).readonly(),
  /** Says which pages are requested again: those that keep failing, or those that keep working. */
  repeated: z.enum(['failing', 'working']),
});
export type ReplayOrders = z.infer<typeof replayOrdersSchema>;

/** The last response to a request. If it has a fault, so had all earlier tries. If it has none, neither had they. */
export const replayedPageSchema = z.object({
  status: z.int().nullable(),
  /**
   * `error` is a status of 500 or more, or a private request's error page. `hang` means that no complete response came
   * in time. `drop` means that the connection ended before the response was complete.
   */
  fault: z.enum(['error', 'hang', 'drop']).nullable(),
  location: z.string().nullable(),
  /** During the request, the program tried and failed to open a connection. */
  neededNetwork: z.boolean(),
  /** How often the page was requested. It is 0 for a page that was not requested, although a later one was. */
  tries: z.int(),
  /** What the program printed for a page with a fault, without secrets. */
  output: z.array(z.string()).readonly().default([]),
  /** The size of the body, as far as it was read, and its media type. An older agent omits both. */
  bytes: z.int().exactOptional(),
  mediaType: z.string().exactOptional(),
  /**
   * This field and `assets` are set only if the daemon asked to follow the page's redirects and assets. Only a web page
   * has `assets`.
   */
  landing: landingSchema.exactOptional(),
  assets: pageAssetsSchema.exactOptional(),
  /** For a private request that worked: the response to the same request without its credentials. */
  withoutLogin: z.object({ status: z.int().nullable(), bytes: z.int() }).exactOptional(),
});
export type ReplayedPage = z.infer<typeof replayedPageSchema>;

/** The most requests in one inspection: those from the access log, and those of logged-in users. */
export const INSPECTION_LIMIT = 2 * REPLAY_LIMIT;

const inspectedRequest = replayedRequest.extend({
  /**
   * The path's query and the headers may hold a user's credentials. They go only to the copy, and never to a disk, a
   * log or a result (S1).
   */
  isPrivate: z.literal(true).exactOptional(),
  follow: followOrderSchema.exactOptional(),
});

/** What to observe while a version runs on a copy. There may be no requests. An older agent knows only a replay. */
export const inspectionOrdersSchema = replayOrdersSchema.extend({
  requests: z.array(inspectedRequest).max(INSPECTION_LIMIT).readonly(),
  /** Count the rows and the files, before and after the start. */
  countsData: z.literal(true).exactOptional(),
  processes: processOrdersSchema.exactOptional(),
  checks: checkOrdersSchema.exactOptional(),
});
export type InspectionOrders = z.infer<typeof inspectionOrdersSchema>;

/** What was observed on the copy. The machine only observes, and the daemon judges. */
export const inspectionSchema = z.object({
  /** In the order of the requests. The list is cut short if time runs out. */
  pages: z.array(replayedPageSchema).readonly(),
  data: dataCountsSchema.exactOptional(),
  processes: z.array(inspectedProcessSchema).readonly().exactOptional(),
  checks: z.array(checkResultSchema).readonly().exactOptional(),
});
export type Inspection = z.infer<typeof inspectionSchema>;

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
  /** Only for a look: the finding that would have stopped an ordinary deployment. */
  readonly stoppedBy?: string;
  /** Why the new version's data could not be counted on a copy, as a clause. */
  readonly whyNotCompared?: string;
  /** How long the work on the copies took. */
  readonly tookMs?: number;
}

export interface ReplayedBuilds {
  readonly candidate: ReplayedBuild;
  readonly live: ReplayedBuild;
  /** The deployment that asks. Absent if the watch tries an earlier version. */
  readonly deployment?: {
    readonly transaction: string;
    /** Selects the candidate's source again, even if its branch or tag has moved since. */
    readonly ref: string;
    /** What the operator has asked for. With `deployAnyway`, only lost data stops the deployment. */
    readonly request: Omit<UpRequest, 'kind' | 'ref'>;
    /** The deployment keeps the live code, and restarts a program with other settings. */
    readonly isRestart: boolean;
    /** The candidate is an earlier version, which may rightly lack pages. */
    readonly isRollback?: true;
    /** Set if the service is down. `live` is then the version that served last, which has this commit. */
    readonly lastCommit?: string;
    /** No earlier version is fit to run on this data. `live` then only repeats the candidate. */
    readonly isAlone?: true;
  };
}

/** Inspects a build on a copy of its state. Only what the build does worse than the live one gives a refusal. */
export type ReplayPort = (
  builds: ReplayedBuilds,
  signal: AbortSignal,
  progress: ReleaseProgress,
) => Promise<Outcome<ReplaySummary>>;

/** Requests for a program on a copy. Its sandbox hides `hidden`, beside the paths that the host hides. */
export interface ConfinedReplay extends InspectionOrders {
  readonly hidden: readonly string[];
  /**
   * Set if this start also serves as the rehearsal. The value is the rehearsal's time limit, and all of the rehearsal's
   * checks run before the requests.
   */
  readonly rehearsalMs?: number;
}

/** The results of a successful start on a copy, as far as a replay needs them. */
export interface ReplayedStart {
  /** How long the program ran, excluding the time for the inspection. */
  readonly programMs?: number;
  readonly inspection?: Inspection;
  readonly inspectionMs?: number;
  /** The copy lacked some of the data, which the version may change. */
  readonly isPartial?: true;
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
