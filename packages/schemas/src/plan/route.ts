import { z } from 'zod';
import { proxy } from './drivers.ts';

export const listenAddress = z.object({ host: z.string(), port: z.int() });

export const routeTls = z.object({
  /** Absolute paths of PEM files; the first pair serves a client that names no host. Empty only with `acme`. */
  certificates: z.array(z.object({ certificate: z.string(), key: z.string() })),
  /** Each of the route's names gets a certificate from the fleet's certificate authority. */
  acme: z.literal(true).optional(),
  /** Whether clients are offered HTTP/2. Defaults to true. */
  http2: z.boolean().optional(),
});

export const routeLimits = z
  .object({
    bodyBytes: z.number(),
    firstByteMs: z.number(),
    /** Requests, upgraded connections and streams that are open towards one member at once. */
    connections: z.number(),
  })
  .partial();

const password = z.object({ user: z.string(), hash: z.string() });
const login = z.object({
  /** The path prefixes that need no login. */
  open: z.array(z.string()),
});

/**
 * A further website of a route: where visitors reach it, and who may. Each field means what it means in `route`, whose
 * own fields describe the first website.
 */
export const routeWebsite = z.object({
  /** The website's name, which is unique in the route. A member lists its backend for this website under this name. */
  name: z.string(),
  listen: listenAddress,
  names: z.array(z.string()),
  nameRedirects: z.record(z.string(), z.string()).optional(),
  prefixes: z.array(z.string()).optional(),
  matchAsText: z.literal(true).optional(),
  stripPrefix: z.literal(true).optional(),
  addPrefix: z.string().optional(),
  tls: routeTls.nullable(),
  redirect: listenAddress.nullable(),
  password: password.optional(),
  login: login.optional(),
  allow: z.array(z.string()).optional(),
});

export const route = z.object({
  /** Route name, unique in the fleet. */
  name: z.string(),
  listen: listenAddress,
  /** `http`: requests, including upgraded connections. `tcp`: byte streams. */
  protocol: z.enum(['http', 'tcp']),
  /**
   * Lower-case host names that distinguish the route on its address. `*.` matches any one label. If empty, the route
   * gets whatever no other route on the address matches.
   */
  names: z.array(z.string()),
  /** For some of the names, the other name to which the router redirects their requests. */
  nameRedirects: z.record(z.string(), z.string()).optional(),
  /** The login that the router requires. A router or an agent that does not know this field refuses the route. */
  password: password.optional(),
  /** Visitors must log in at the dashboard. A router or an agent that does not know this field refuses the route. */
  login: login.optional(),
  /** The addresses and ranges of the clients that may connect. If omitted, all may. */
  allow: z.array(z.string()).optional(),
  /** The further websites. One publication switches them together with the first. */
  websites: z.array(routeWebsite).optional(),
  /** The TLS settings with which the router serves clients. `null` means no TLS. */
  tls: routeTls.nullable(),
  /** The address that redirects plain HTTP requests to the same URL under https. `null` if there is none. */
  redirect: listenAddress.nullable(),
  /** A second address, for other services. It serves plain HTTP under any name. */
  internal: listenAddress.optional(),
  /** Passes the client's address to a stream's backend (PROXY protocol version 2). */
  proxyProtocol: z.boolean(),
  /** A stream or an upgraded connection in which nothing was sent for this long is closed. */
  idleMs: z.number(),
  holdMs: z.number(),
  holdRequests: z.number(),
  holdBytes: z.number(),
  /**
   * Path prefixes that distinguish the route under its names. If omitted, the route gets whatever no other route with
   * those names matches.
   */
  prefixes: z.array(z.string()).optional(),
  /** A prefix also matches a part of a segment: `/admin` matches `/admin.php`. */
  matchAsText: z.literal(true).optional(),
  /** The service gets the path without its prefix, and the prefix in `X-Forwarded-Prefix`. */
  stripPrefix: z.literal(true).optional(),
  /** The service gets the path with this in front, after any stripping. */
  addPrefix: z.string().optional(),
  /** What pins a client to one replica: `client` (its address) or `cookie:NAME`. If omitted, clients are not pinned. */
  sticky: z.string().optional(),
  /** Requests follow the service to another machine. If omitted, they stay on this one. */
  inRegion: z.literal(true).optional(),
  /** The proxy that serves the route. Defaults to the built-in router. */
  proxy: z.exactOptional(proxy),
  /** Idunn's firewall table allows the route's addresses while the route has a member. */
  firewall: z.exactOptional(z.literal(true)),
  /** Addresses and ranges whose forwarded headers are trusted. Defaults to loopback. */
  trustedProxies: z.array(z.string()).optional(),
  /** The router uses HTTP/2 without TLS to reach the service. Defaults to HTTP/1.1. */
  serviceProtocol: z.literal('h2c').optional(),
  limits: routeLimits.optional(),
});

export const siteHeaders = z.object({ path: z.string(), values: z.record(z.string(), z.string()) });

export const site = z.object({
  /** The id of the `directory` artifact that is served. */
  artifact: z.string(),
  /** Holds one directory for each transaction that deployed a release. */
  releaseRoot: z.string(),
  /** The symbolic link that points to the served directory. */
  currentLink: z.string(),
  /**
   * The operator's file that each switch of the release copies next to the artifact. `destination` is a single file
   * name.
   */
  carry: z.object({ source: z.string(), destination: z.string() }).nullable(),
  /** The page that is served for a navigation to a path without a file, relative to the artifact. `null` means 404. */
  fallback: z.string().nullable(),
  /** How long after a switch to a new release the hashed assets of earlier releases are still served. */
  keepAssetsMs: z.number(),
  /** Dotfile names that are served. */
  dotfiles: z.array(z.string()).optional(),
  /** If several entries set the same header for a file, the last one wins. */
  headers: z.array(siteHeaders).optional(),
});
