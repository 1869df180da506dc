import { z } from 'zod';
import { contractName, durationMs, port, secretName, target } from '../document/fields.ts';
import { LIST_LIMIT } from '../document/limits.ts';

const endpoint = z
  .string()
  .max(260)
  .regex(/^(?:[\w.-]+|\[[\da-f:.]+\]):[1-9]\d{0,4}$/i, { message: 'host:port, as "db.internal:5432"', abort: true })
  .refine((text) => addressOf(text).port <= 65_535, 'a port of at most 65535');

export function addressOf(text: string): { readonly host: string; readonly port: number } {
  const colon = text.lastIndexOf(':');
  return { host: text.slice(0, colon).replace(/^\[|\]$/g, ''), port: Number(text.slice(colon + 1)) };
}

const probed = { port: port.optional(), timeout_ms: durationMs(10_000).default(2_000) };
const health = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('tcp'), ...probed }),
  z.strictObject({
    kind: z.literal('http'),
    path: z.string().regex(/^\/[\u0021-\u007e]{0,1023}$/, 'a path that begins with a slash, in printable ASCII'),
    status: z.array(z.int().min(100).max(599)).min(1).max(LIST_LIMIT).default([200]),
    ...probed,
  }),
]);

/** A provider outside the fleet. `secret` is a secret of this binding. */
export const externalCapability = z.strictObject({
  name: contractName,
  schema: contractName,
  compatible: z.array(contractName).max(LIST_LIMIT).optional(),
  endpoint,
  health: health.optional(),
  secret: secretName.optional(),
});

const LINK_LIMIT = 64;
export const linkName = z
  .string()
  .regex(/^[A-Za-z0-9][\w.-]{0,62}$/, 'a host name of up to 63 letters, digits, dots, dashes and underscores')
  .refine((name) => !/^(?:localhost|[\d.]+)$/i.test(name), 'a name, and neither "localhost" nor an address');
const linked = z
  .strictObject({
    service: target,
    port: port.optional(),
    published_port: port.optional(),
    wait: z.boolean().optional(),
  })
  .refine((one) => one.published_port === undefined || one.port !== undefined, 'a port beside published_port');
const link = z
  .record(linkName, linked)
  .refine((links) => Object.keys(links).length <= LINK_LIMIT, `at most ${LINK_LIMIT} links`)
  .refine(
    (links) => new Set(Object.keys(links).map((name) => name.toLowerCase())).size === Object.keys(links).length,
    'names that differ in more than their case',
  );

export const graphShape = {
  /** The services that this one calls, by the host name that it uses for each. */
  link: link.optional(),
  /** The capabilities that the service may get from targets of the fleet. */
  uses: z.array(contractName).max(LIST_LIMIT).optional(),
  /** The targets that this target's recipe may name in `[ordering]` and `conflicts`. */
  peers: z.array(target).max(LIST_LIMIT).optional(),
  /** The secrets of this binding that are given to dependent targets. */
  credential: z
    .array(z.strictObject({ capability: contractName, secret: secretName, targets: z.array(target).max(1_024) }))
    .max(LIST_LIMIT)
    .optional(),
} as const;
