// The sample of logged-in requests, as the daemon and a successor get it. It holds credentials, so it must reach no
// disk and no log (S1).
import { z } from 'zod';

export const LOGIN_LIMITS = {
  clients: 3,
  /** For one service. Each client has an equal part. */
  bytes: 512 * 1_024,
  pagesOfClient: 100,
  /** A client with larger cookies and tokens is dropped. Servers refuse such a request anyway. */
  credentialBytes: 32 * 1_024,
  /** The replaced cookie values by which a client is still recognised. */
  formerCookies: 16,
  /** The patterns of which the sample remembers whether a stranger may see them. */
  knownPatterns: 1_000,
  /** A client that has sent nothing for this long may lose its place to an equal one. */
  idleMs: 60_000,
  /** A client that has sent nothing for this long is forgotten. */
  ageMs: 7 * 86_400_000,
  /** How many requests of one kind are examined. This bounds the sample's cost on a busy route. */
  examined: { perSecond: 20, atOnce: 500 },
} as const;

const headers = z.record(z.string(), z.string());

const sampledPageSchema = z.object({
  atMs: z.number(),
  /** As the client sent it, with its prefix. */
  path: z.string(),
  /** All that followed the path, from the `?` or `;` on. */
  query: z.string(),
  /** As the service got them, with names in lower case, and without the client's credentials. */
  headers,
  status: z.int(),
  /** The size of the body as the service sent it, which may be compressed. */
  bytes: z.int(),
  durationMs: z.number(),
  /** Omitted for the route's first website. */
  website: z.string().exactOptional(),
});
export type SampledPage = z.infer<typeof sampledPageSchema>;

export const sampledLoginSchema = z.object({
  address: z.string(),
  userAgent: z.string(),
  host: z.string(),
  lastMs: z.number(),
  /** The client has sent a token, or the service has answered its POST with a cookie. */
  hasLoggedIn: z.boolean(),
  /** The client's newest `cookie` header and tokens. */
  credentials: headers,
  pages: z.array(sampledPageSchema).readonly(),
});
/** One client, with its latest request for each pattern of paths. */
export type SampledLogin = z.infer<typeof sampledLoginSchema>;
