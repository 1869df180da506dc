import { z } from 'zod';
import { certificateAnswer } from './certificates.ts';
import { reasonShape } from './command.ts';

const typedNames = z.array(z.string().max(2_048)).max(16).optional();
/** With `deploys: false`, the change is only saved. */
const change = { ...reasonShape, deploys: z.boolean().optional() };

export const changeDomainsRequest = z.strictObject({
  ...change,
  add: typedNames,
  remove: typedNames,
  /** Redirects `www.NAME` to each added name, or the bare name to an added `www.NAME`. */
  redirect: z.boolean().optional(),
  /** Consents to the terms of Let's Encrypt, if the fleet has no certificate authority. */
  agreeToTerms: z.boolean().optional(),
  /** For a service without a domain: whether other machines may connect to its port. */
  openPort: z.boolean().optional(),
});
export type ChangeDomainsRequest = z.infer<typeof changeDomainsRequest>;

export const setPasswordRequest = z.strictObject({
  ...change,
  /** `null` removes the password. */
  login: z
    .strictObject({
      user: z
        .string()
        .trim()
        .regex(/^[^:\p{Cc}\p{Cs}]{1,64}$/u, 'a user name has 1 to 64 characters, and no colon'),
      password: z.string().regex(/^[^\p{Cc}\p{Cs}]{8,256}$/u, 'a password is one line of 8 to 256 characters'),
    })
    .nullable(),
});
export type SetPasswordRequest = z.infer<typeof setPasswordRequest>;

/** `pending`: saved, and not live yet. `leaving`: removed, and still live. */
const state = z.enum(['live', 'pending', 'leaving']);
const dns = z.object({
  verdict: z.enum(['here', 'missing', 'unknown']),
  addresses: z.array(z.string()).readonly(),
  detail: z.string(),
});

export const domainList = z.object({
  schema: z.literal('idunn.domains/v1'),
  target: z.string(),
  domains: z.array(
    z.object({
      name: z.string(),
      url: z.string(),
      redirectsTo: z.string().nullable(),
      state,
      dns,
      /** `null` unless Idunn orders the name's certificate now. */
      certificate: certificateAnswer.nullable(),
    }),
  ),
  password: z.object({ user: z.string(), state }).nullable(),
  hasAuthority: z.boolean(),
  /** What a new name needs, such as "an A record that points to 192.0.2.1". */
  dnsRecord: z.string(),
  /** An IPv4 address of the service's machine, a public one if possible. Idunn has not tested it from outside. */
  server: z.exactOptional(z.object({ address: z.string(), isPrivate: z.boolean() })),
  warnings: z.array(z.string()),
});
export type DomainList = z.infer<typeof domainList>;

export const routeChange = z.object({
  schema: z.literal('idunn.route-change/v1'),
  target: z.string(),
  /** What has changed, and what follows from it, in sentences. */
  notes: z.array(z.string()),
  /** Those of `notes` that only name an added domain or the new address. */
  addressNotes: z.exactOptional(z.array(z.string())),
  /** The result of the DNS lookup for each added name. */
  dns: z.array(dns),
  /** The deployment of the live commit that applies the change. `null` if the change is only saved. */
  deployment: z.object({ transaction: z.string(), operationId: z.string(), ref: z.string() }).nullable(),
});
export type RouteChange = z.infer<typeof routeChange>;
