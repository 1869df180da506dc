import { z } from 'zod';
import { proxy } from './drivers.ts';

export const listenAddress = z.object({ host: z.string(), port: z.int() });

export const routeTls = z.object({
  /** Absolute paths of PEM files; the first pair serves a client that names no host. Empty only with `acme`. */
  certificates: z.array(z.object({ certificate: z.string(), key: z.string() })),
  /** Each of the route's names gets a certificate from the fleet's authority. */
  acme: z.literal(true).optional(),
  /** Whether clients are offered HTTP/2; left out: they are. */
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

export const route = z.object({
  /** Route name, unique in the fleet. */
  name: z.string(),
  listen: listenAddress,
  /** `http`: requests, upgraded connections too. `tcp`: streams of bytes. */
  protocol: z.enum(['http', 'tcp']),
  /**
   * Host names in lower case by which the route is told apart on its address, `*.` for one label of any name; empty:
   * what no other route of the address takes.
   */
  names: z.array(z.string()),
  /** The router speaks TLS with the clients; `null`: it does not. */
  tls: routeTls.nullable(),
  /** Where plain HTTP requests are answered with the same address under https; `null`: nowhere. */
  redirect: listenAddress.nullable(),
  /** Tells the backend of a stream who its client is (PROXY protocol version 2). */
  proxyProtocol: z.boolean(),
  /** A stream or an upgraded connection in which nothing was sent for this long is closed. */
  idleMs: z.number(),
  holdMs: z.number(),
  holdRequests: z.number(),
  holdBytes: z.number(),
  /** Path prefixes by which it is told apart under its names; left out: what no other route of them takes. */
  prefixes: z.array(z.string()).optional(),
  /** The service gets the path without its prefix, and the prefix in `X-Forwarded-Prefix`. */
  stripPrefix: z.literal(true).optional(),
  /** What keeps a client with one replica: `client`, its address, or `cookie:NAME`. Left out: nothing. */
  sticky: z.string().optional(),
  /** Its requests follow the service to another machine; left out: they stay on this one. */
  inRegion: z.literal(true).optional(),
  /** Who carries it; left out: the built-in router. */
  proxy: z.exactOptional(proxy),
  /** Its addresses are allowed in Idunn's table of the firewall while it has a member. */
  firewall: z.exactOptional(z.literal(true)),
  /** Addresses and ranges whose forwarded headers are believed; left out: loopback. */
  trustedProxies: z.array(z.string()).optional(),
  /** The router speaks HTTP/2 without TLS to the service; left out: HTTP/1.1. */
  serviceProtocol: z.literal('h2c').optional(),
  limits: routeLimits.optional(),
});

export const siteHeaders = z.object({ path: z.string(), values: z.record(z.string(), z.string()) });

export const site = z.object({
  /** The id of the `directory` artifact that is served. */
  artifact: z.string(),
  /** Holds one directory for each transaction that brought a release. */
  releaseRoot: z.string(),
  /** The symbolic link that names the directory which is served. */
  currentLink: z.string(),
  /** The operator's file that each flip copies beside the artifact; `destination` is a single name. */
  carry: z.object({ source: z.string(), destination: z.string() }).nullable(),
  /** The page that answers a navigation to a path without a file, relative to the artifact; `null`: 404. */
  fallback: z.string().nullable(),
  /** How long after a flip the hashed assets of the releases before it are still found. */
  keepAssetsMs: z.number(),
  /** Names with a dot in front that are served. */
  dotfiles: z.array(z.string()).optional(),
  /** Where several set one header of a file, the last wins. */
  headers: z.array(siteHeaders).optional(),
});
