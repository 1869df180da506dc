import { z } from 'zod';
import { certificateAnswer } from './certificates.ts';
import { checkpointShape } from './change-fields.ts';
import { reasonShape } from './command.ts';

const typedNames = z.array(z.string().max(2_048)).max(16).optional();
/** With `deploys: false`, the change is only saved. */
const change = { ...reasonShape, deploys: z.boolean().optional() };

/** A website's name, its service or one of its addresses. */
const websiteName = z.string().min(1).max(2_048);

export const changeDomainsRequest = z.strictObject({
  ...change,
  add: typedNames,
  /** Addresses, or the names of whole websites. */
  remove: typedNames,
  /**
   * For a Compose project: where the added addresses lead, as `SERVICE:PORT`, a service or a website. An address may
   * then have a path, or be a port such as `:8080`. By default they lead to the first website.
   */
  to: websiteName.optional(),
  /** With `to`: the container gets the requests without the address's path. */
  stripPrefix: z.boolean().optional(),
  /** With `to`: the path that must answer before the website gets requests. */
  health: z.string().max(1_024).optional(),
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
  /** The website to change. The default is the first one. */
  website: websiteName.optional(),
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

export const setAllowedRequest = z.strictObject({
  ...change,
  /** The website to change. The default is the first one. */
  website: websiteName.optional(),
  /** The whole list of those who may visit. `null` admits everybody. */
  allow: z
    .array(z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()], 'an IP address, or a range such as 10.0.0.0/8'))
    .min(1)
    .max(256)
    .nullable(),
});
export type SetAllowedRequest = z.infer<typeof setAllowedRequest>;

const openPath = z
  .string()
  .trim()
  .max(256)
  .regex(/^(?:\/(?!\.\.?(?:\/|$))[\w.~-]+)+(?:\/\*?)?$/, 'a path such as /hooks, of letters, digits and -._~');

export const setLoginRequest = z
  .strictObject({
    ...change,
    /** The website to change. The default is the first one. */
    website: websiteName.optional(),
    /** Sets the login of the service's previews, and not of the service itself. */
    previews: z.boolean().optional(),
    /** `open` is the whole list of the paths that need no login. `null` removes the login. */
    login: z.strictObject({ open: z.array(openPath).max(64) }).nullable(),
  })
  .refine(({ previews, website }) => !previews || website === undefined, 'the previews’ login is for all websites');
export type SetLoginRequest = z.infer<typeof setLoginRequest>;

/** The query with which a website's router has sent a browser to the dashboard. */
export const visitRequest = z.strictObject({
  service: z.string().regex(/^[\w-]{1,256}$/),
  /** The website's name. It is empty for the first website. */
  website: z.string().max(128),
  origin: z.string().regex(/^[!-~]{1,300}$/),
  /** The digest of a cookie that the website has given the browser. */
  state: z.string().regex(/^[\w-]{43}$/),
  /** The page that the visitor wanted, with its query. */
  path: z.string().regex(/^\/[!-~]{0,1999}$/),
});
export type VisitRequest = z.infer<typeof visitRequest>;

export const visitTicket = z.object({
  schema: z.literal('idunn.visit-ticket/v1'),
  /**
   * The address that logs the visitor in. It works once, for two minutes, and only in the browser that the website has
   * sent.
   */
  url: z.string(),
});
export type VisitTicketAnswer = z.infer<typeof visitTicket>;

/** `pending`: saved, and not live yet. `leaving`: removed, and still live. */
const state = z.enum(['live', 'pending', 'leaving']);
const dns = z.object({
  verdict: z.enum(['here', 'missing', 'unknown']),
  addresses: z.array(z.string()).readonly(),
  detail: z.string(),
});

const protection = {
  password: z.object({ user: z.string(), state }).nullable(),
  /** Set if visitors must log in at the dashboard. `open` lists the paths that need no login. */
  login: z.exactOptional(z.object({ open: z.array(z.string()), state })),
  /** The addresses and ranges that may visit. Omitted if all may. */
  allow: z.exactOptional(z.object({ addresses: z.array(z.string()), state })),
};

/** A live website. */
export const websiteStatus = z.object({
  name: z.string(),
  /** `SERVICE:PORT`, or only the service if Idunn finds the port in the container. `null` without containers. */
  to: z.string().nullable(),
  urls: z.array(z.string()),
  hasPassword: z.boolean(),
  /** Set if visitors must log in at the dashboard. */
  hasLogin: z.exactOptional(z.literal(true)),
  /** The addresses and ranges that may visit. `null` if all may. */
  allow: z.array(z.string()).nullable(),
});
export type WebsiteStatus = z.infer<typeof websiteStatus>;

const listedWebsite = z.object({
  name: z.string(),
  /** Whether this is the first website, whose domains have no field `website`. */
  isFirst: z.boolean(),
  /** `SERVICE:PORT`, or only the service if Idunn finds the port in the container. */
  to: z.string().nullable(),
  urls: z.array(z.string()),
  stripsPrefix: z.boolean(),
  health: z.string().nullable(),
  state,
  ...protection,
});

export const domainList = z.object({
  schema: z.literal('idunn.domains/v1'),
  target: z.string(),
  domains: z.array(
    z.object({
      name: z.string(),
      url: z.string(),
      /** The further website that has the name. Omitted for the first. */
      website: z.exactOptional(z.string()),
      /** The paths that this website serves under the name. Omitted if it serves all. */
      prefixes: z.exactOptional(z.array(z.string())),
      redirectsTo: z.string().nullable(),
      state,
      dns,
      /** `null` unless Idunn orders the name's certificate now. */
      certificate: certificateAnswer.nullable(),
    }),
  ),
  // These protections are those of the first website.
  ...protection,
  /** Only for a Compose project: all its websites, beginning with the first. */
  websites: z.exactOptional(z.array(listedWebsite)),
  /** Only for a Compose project: the live services to which a website can lead. */
  containers: z.exactOptional(z.array(z.string())),
  /** Whether the fleet has a certificate authority, such as Let's Encrypt. */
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
  deployment: z
    .object({ transaction: z.string(), operationId: z.string(), ref: z.string(), ...checkpointShape })
    .nullable(),
});
export type RouteChange = z.infer<typeof routeChange>;
