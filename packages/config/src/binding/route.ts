import { z } from 'zod';
import { absolutePath, durationMs, HOUR_MS, id, isHostName, port, positive } from '../document/fields.ts';
import { DAY_MS, list, MEBIBYTE } from '../document/limits.ts';
import { span } from '../document/span.ts';

export const DEFAULT_HOLD_MS = 2_000;
/** The longest hold that routers of every version accept in a contract. */
export const LONGEST_CONTRACT_HOLD_MS = 60_000;
export const DEFAULT_HOLD_REQUESTS = 1_024;

const routeName = z
  .string()
  .refine(
    (text) => isHostName(text.replace(/^\*\./, '')),
    'a host name in lower case, "*." in front for one label of any name',
  );

const pathPrefix = (forRoot: string) =>
  z
    .string()
    .max(256)
    .regex(
      /^(?:\/(?!\.\.?(?:\/|$))[\w.~-]+)+$/,
      `a path such as "/api", of letters, digits and "-._~", without a last slash; for "/", leave ${forRoot} out`,
    );

export const endpoint = z.strictObject({
  host: z
    .ipv4('an IPv4 address of the target’s machine')
    .refine((host) => host !== '0.0.0.0', 'a single address of the target’s machine')
    .default('127.0.0.1'),
  from_port: port.optional(),
  to_port: port.optional(),
});

const listen = z.strictObject({ host: z.string().min(1).max(255).default('127.0.0.1'), port });
const keyPair = { certificate: absolutePath, key: absolutePath };

const STICKY = 'true, false or "cookie:NAME"';

const addressRanges = z
  .array(z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()], 'an IP address, or a range such as 10.0.0.0/8'))
  .max(256);

export const route = z.strictObject({
  driver: z.enum(['router', 'haproxy', 'nginx', 'nginx-stream']).default('router'),
  name: id.optional(),
  protocol: z.enum(['http', 'tcp']).default('http'),
  listen,
  /** The host names that distinguish the route from others on the same address. */
  names: list(routeName),
  name_redirects: z.record(routeName, routeName).optional(),
  password: z
    .strictObject({
      user: z.string().min(1).max(128),
      hash: z.string().regex(/^scrypt:[0-9a-f]{32}:[0-9a-f]{64}$/, 'a hash that idunn password set wrote'),
    })
    .optional(),
  /** Visitors must log in at the dashboard, except for the paths under `open`. */
  login: z.strictObject({ open: z.array(pathPrefix('login')).max(64).default([]) }).optional(),
  /** The clients that may connect. Defaults to all. */
  allow: addressRanges.min(1).optional(),
  /** The path prefixes that distinguish the route from others with the same names. */
  prefixes: z.array(pathPrefix('prefixes')).min(1).max(64).optional(),
  /** A prefix also matches a part of a segment, as Traefik's `PathPrefix` does. */
  match_as_text: z.boolean().optional(),
  strip_prefix: z.boolean().optional(),
  add_prefix: pathPrefix('add_prefix').optional(),
  sticky: z.union([z.boolean(), z.string().regex(/^cookie:[\w!#$%&'*+.^`|~-]{1,128}$/, STICKY)], STICKY).optional(),
  tls: z
    .strictObject({
      acme: z.boolean().optional(),
      certificate: absolutePath.optional(),
      key: absolutePath.optional(),
      more: z.array(z.strictObject(keyPair)).max(63).default([]),
      http2: z.boolean().optional(),
    })
    .optional(),
  redirect: listen.optional(),
  internal: listen.optional(),
  proxy_protocol: z.boolean().default(false),
  /** Peers whose forwarded headers are trusted. Defaults to every peer on loopback. */
  trusted_proxies: addressRanges.optional(),
  idle_ms: durationMs(DAY_MS).default(HOUR_MS),
  configuration: absolutePath.optional(),
  firewall: z.boolean().default(false),
  access_log: z.boolean().optional(),
  compress: z.boolean().optional(),
  real_ip: z.boolean().optional(),
  sleep_after: span('1s', '30d').optional(),
  hold_ms: durationMs(LONGEST_CONTRACT_HOLD_MS).default(DEFAULT_HOLD_MS),
  hold_requests: positive(100_000).default(DEFAULT_HOLD_REQUESTS),
  hold_bytes: positive(1_024 * MEBIBYTE).default(16 * MEBIBYTE),
  limits: z
    .strictObject({
      body_bytes: positive(Number.MAX_SAFE_INTEGER).optional(),
      first_byte_ms: durationMs(DAY_MS).optional(),
      connections: positive(1_000_000).optional(),
    })
    .optional(),
});

/** The keys of `[route]` that each further website has too. */
export const websiteAddress = route.pick({
  listen: true,
  names: true,
  name_redirects: true,
  prefixes: true,
  match_as_text: true,
  strip_prefix: true,
  add_prefix: true,
  tls: true,
  redirect: true,
  password: true,
  login: true,
  allow: true,
});
