import type { RouteMember } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import { FIRST_WEBSITE } from '@idunn/config/model/websites';
import { z } from 'zod';
import { LIMITS } from '../limits.ts';
import { PREFIX } from './prefix.ts';
import type { MemberProcess, StagedMember } from './snapshot.ts';

const port = z.int().min(1).max(65_535);
const name = z.string().min(1).max(256);

const address = z.strictObject({ host: name, port });
const file = z.string().min(1).max(4_096).startsWith('/');

const holds = {
  holdMs: z.int().min(0).max(LIMITS.longHoldMs),
  holdRequests: z.int().min(0).max(LIMITS.contractHoldRequests),
  holdBytes: z.int().min(0).max(LIMITS.contractHoldBytes),
};

const ranges = z.array(z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()])).max(LIMITS.addressRanges);
/** It is written to the access log, and a plain object holds it as a key. */
const websiteName = z.string().regex(/^[a-zA-Z0-9][\w.-]{0,127}$/);

const website = {
  listen: address,
  names: z.array(name.regex(/^[a-z0-9.*-]+$/)).max(LIMITS.namesPerRoute),
  nameRedirects: z.record(name, name.regex(/^[a-z0-9.-]+$/)).exactOptional(),
  password: z.strictObject({ user: name, hash: name }).exactOptional(),
  login: z.strictObject({ open: z.array(name.regex(PREFIX)).max(LIMITS.prefixesPerRoute) }).exactOptional(),
  tls: z
    .strictObject({
      certificates: z.array(z.strictObject({ certificate: file, key: file })).max(LIMITS.certificatesPerRoute),
      acme: z.literal(true).exactOptional(),
      http2: z.boolean().exactOptional(),
    })
    .refine(({ certificates, acme }) => certificates.length > 0 !== (acme === true), 'either certificates or acme')
    .nullable(),
  redirect: address.nullable(),
  allow: ranges.min(1).exactOptional(),
  prefixes: z.array(name.regex(PREFIX)).min(1).max(LIMITS.prefixesPerRoute).exactOptional(),
  matchAsText: z.literal(true).exactOptional(),
  stripPrefix: z.literal(true).exactOptional(),
  addPrefix: name.regex(PREFIX).exactOptional(),
};

export const contractSchema: z.ZodType<RouteContract> = z.strictObject({
  name,
  ...website,
  websites: z
    .array(z.strictObject({ name: websiteName, ...website }))
    .max(LIMITS.websitesPerRoute)
    .exactOptional(),
  internal: address.exactOptional(),
  protocol: z.enum(['http', 'tcp']),
  proxyProtocol: z.boolean(),
  /** 0 means no limit. Only a route for TCP streams uses it. */
  idleMs: z.int().min(0).max(LIMITS.contractIdleMs),
  ...holds,
  trustedProxies: ranges.exactOptional(),
  sticky: name.regex(/^(?:client|cookie:[^\s;=]+)$/).exactOptional(),
  serviceProtocol: z.literal('h2c').exactOptional(),
  limits: z
    .strictObject({
      bodyBytes: z.int().min(1).exactOptional(),
      firstByteMs: z.int().min(1).max(LIMITS.contractIdleMs).exactOptional(),
      connections: z.int().min(1).exactOptional(),
    })
    .exactOptional(),
  inRegion: z.literal(true).exactOptional(),
});

/** A contract as it was before routes had names, TLS and streams. */
const firstContract = z.strictObject({ name, listen: address, protocol: z.literal('http'), ...holds }).transform(
  (contract): RouteContract => ({
    ...contract,
    names: [],
    tls: null,
    redirect: null,
    proxyProtocol: false,
    idleMs: 3_600_000,
  }),
);

const incarnation = z.custom<RouteMember['incarnation']>(
  (value) => typeof value === 'string' && /^.{1,256}@sha256:[0-9a-f]{64}$/.test(value),
  'is no incarnation key',
);

export const processSchema: z.ZodType<MemberProcess> = z.union([
  z.literal('gone'),
  z.strictObject({ pid: z.int().positive(), startTime: name, bootId: name, socket: file.exactOptional() }),
]);

const member = z.strictObject({
  incarnation,
  activation: name,
  backend: address,
  websites: z.record(websiteName, address).exactOptional(),
  skipsFirstWebsite: z.literal(true).exactOptional(),
  transparentWebsites: z
    .array(z.literal(FIRST_WEBSITE).or(websiteName))
    .max(LIMITS.websitesPerRoute + 1)
    .readonly()
    .exactOptional(),
  process: processSchema.exactOptional(),
});

export const membersSchema: z.ZodType<readonly StagedMember[]> = z.array(member).max(LIMITS.membersPerRoute).readonly();

export const shareSchema = z.strictObject({
  rollout: name,
  candidate: member,
  percent: z.number().min(0).max(100),
  by: name.regex(/^(?:client|request|cookie:[^\s;=]+)$/),
  readsOnly: z.boolean(),
  window: z.string().min(1).max(4_096),
  counting: z.boolean(),
  settleMs: z.int().min(0).max(LIMITS.drainMs),
  termMs: z.int().min(1).max(LIMITS.shareTermMs),
  isKept: z.literal(true).exactOptional(),
});

/** `sequence` is the number of the last journal entry that the state includes. */
function stateOf<Contract extends z.ZodType<RouteContract>>(contract: Contract) {
  const snapshot = z.strictObject({
    stage: z.string().regex(/^stage-[0-9a-f]{64}$/),
    generation: z.int().min(1),
    contract,
    members: membersSchema,
  });
  const route = z.strictObject({
    route: name,
    target: name,
    served: snapshot.nullable(),
    staged: snapshot.nullable(),
  });
  return {
    fleet: name,
    sequence: z.int().min(0),
    generationFloor: z.int().min(0),
    routes: z.array(route).max(LIMITS.routes),
  };
}

export const STATE_SCHEMA = 'idunn.router-state/v2';

const current = z.strictObject({ schema: z.literal(STATE_SCHEMA), ...stateOf(contractSchema) });

export type RouterState = z.infer<typeof current>;

const first = z
  .strictObject({ schema: z.literal('idunn.router-state/v1'), ...stateOf(firstContract) })
  .transform((state): RouterState => ({ ...state, schema: STATE_SCHEMA }));

/** Reads a state file of this or an earlier version. The router always writes the current version. */
export const stateSchema: z.ZodType<RouterState> = z.union([current, first]);

/** One line of the journal: the staged snapshot of this id is served from here on. */
export const markerSchema = z.strictObject({ sequence: z.int().min(1), route: name, stage: z.string() });

export type Marker = z.infer<typeof markerSchema>;

/** Every fault of a value as one line, each with its path. */
export const faultsOf = (error: z.ZodError): string =>
  error.issues.map((issue) => `${issue.path.join('.') || 'value'}: ${issue.message}`).join('; ');
