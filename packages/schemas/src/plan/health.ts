import { z } from 'zod';
import { launchValue } from './launch.ts';

const anyHealth = {
  /**
   * A path that responds with 2xx while the service is healthy, used to confirm that the route serves. `null` without
   * an HTTP route.
   */
  path: z.string().nullable(),
  /** A presence older than this is stale, in milliseconds of the monotonic clock. */
  freshnessMs: z.number(),
};

export const health = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('idunn'),
    ...anyHealth,
    /** While warming, the program answers `GET` and `HEAD` from the live state, and rejects writes. */
    readsBeforeGrant: z.exactOptional(z.literal(true)),
  }),
  z.object({
    kind: z.literal('attended'),
    ...anyHealth,
    probe: z.discriminatedUnion('kind', [
      z.object({
        kind: z.literal('http'),
        method: z.enum(['GET', 'HEAD', 'POST']),
        path: z.string(),
        /** The HTTP statuses that count as healthy. The list is never empty. */
        statuses: z.array(z.int()),
        /** Text that a healthy response's body must contain. `null` accepts any body. */
        body: z.string().nullable(),
        /** Headers that make a probe look like a routed request: the host, and whether it came by TLS. */
        headers: z.exactOptional(z.record(z.string(), z.string())),
      }),
      z.object({ kind: z.literal('tcp') }),
      /** This probe passes while the program runs. */
      z.object({ kind: z.literal('process') }),
      z.object({ kind: z.literal('command'), argv: z.array(launchValue) }),
    ]),
    /** By further website of the route: the headers that make its probe look like a routed request. */
    websiteHeaders: z.exactOptional(z.record(z.string(), z.record(z.string(), z.string()))),
    /** The delay between the end of one probe and the start of the next. */
    intervalMs: z.number(),
    timeoutMs: z.number(),
    /** Consecutive successful probes that make the program `active`. At least 1. */
    successes: z.int(),
    /** How many consecutive failed probes make the program `degraded`. A single failed probe is not a verdict (F11). */
    failures: z.int(),
  }),
]);
