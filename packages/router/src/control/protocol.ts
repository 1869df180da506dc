import type { RouteEvent, RouteMember, RouteState, Staged, Tally } from '@idunn/authority';
import type { Refusal } from '@idunn/kernel';
import { z } from 'zod';
import { forwardingAsks, type Reached } from '../forwarding/schema.ts';
import { LIMITS } from '../limits.ts';
import type { SampledLogin } from '../logins/model.ts';
import { contractSchema, membersSchema, processSchema, shareSchema } from '../model/schema.ts';
import type { MemberResponse } from '../proxy/observations.ts';
import type { SwitchReport } from '../proxy/route-counts.ts';
import {
  edgeSchema,
  identitySchema,
  type News,
  peersSchema,
  type RegionReport,
  type StampHeard,
} from '../region/schema.ts';
import type { Published, RouterMetrics } from '../router.ts';

/** Raised when a message changes its meaning. A driver and a router with different versions refuse to talk. */
export const PROTOCOL = 2;

const route = z.string().min(1).max(256);
const incarnation = z.string().min(1).max(512);
const nonce = z.string().min(16).max(256);

const text = z.string().min(1).max(4_096);

/** The request schema of each operation. `hello` comes first on every connection. */
export const asks = {
  hello: z.strictObject({ protocol: z.int(), fleet: z.string() }),
  read: z.strictObject({ route }),
  stage: z.strictObject({ target: route, contract: contractSchema, members: membersSchema }),
  identify: z.strictObject({ processes: z.record(route, processSchema) }),
  publish: z.strictObject({ stage: z.string().max(256), generation: z.int() }),
  hold: z.strictObject({
    route,
    termMs: z.int().min(1).max(LIMITS.holdTermMs),
    waitMs: z.int().min(1).max(LIMITS.longHoldMs).exactOptional(),
    requests: z.int().min(1).max(LIMITS.contractHoldRequests).exactOptional(),
    cutAfterMs: z.int().min(0).exactOptional(),
  }),
  quiesce: z.strictObject({
    route,
    drainMs: z.int().min(1).max(LIMITS.drainMs),
    waitMs: z.int().min(1).max(LIMITS.longHoldMs),
    requests: z.int().min(0).max(LIMITS.contractHoldRequests),
  }),
  spare: z.strictObject({ route, websites: z.array(z.string().max(256)).max(LIMITS.websitesPerRoute + 1) }),
  release: z.strictObject({ route }),
  'connect-ahead': z.strictObject({ route }),
  remove: z.strictObject({ route }),
  open: z.strictObject({ route, incarnation }),
  'open-older': z.strictObject({ route, ageMs: z.number().min(0) }),
  drain: z.strictObject({ route, incarnation, withinMs: z.int().min(0).max(LIMITS.drainMs) }),
  shun: z.strictObject({ route, activations: z.array(route).max(LIMITS.membersPerRoute) }),
  share: z.strictObject({ route, order: shareSchema.nullable() }),
  tally: z.strictObject({ route }),
  'switch-report': z.strictObject({ route, withinMs: z.number().min(0).exactOptional() }),
  'expect-observation': z.strictObject({ route, nonce, website: route.exactOptional() }),
  'take-observation': z.strictObject({ nonce }),
  'observe-stream': z.strictObject({ route }),
  'reload-certificates': z.strictObject({}),
  'reload-settings': z.strictObject({
    target: z
      .string()
      .regex(/^[\w-]{1,256}$/)
      .nullable(),
  }),
  logins: z.strictObject({ target: route }),
  metrics: z.strictObject({}),
  stop: z.strictObject({}),
  succeed: z.strictObject({ program: z.tuple([text], text), build: text }),
  'region-join': identitySchema,
  'region-leave': z.strictObject({}),
  'region-peers': z.strictObject({ peers: peersSchema }),
  'region-edge': edgeSchema,
  'region-remove': z.strictObject({ service: route }),
  'region-ask': z.strictObject({ address: route }),
  'region-read': z.strictObject({}),
  ...forwardingAsks,
} as const;

export type Operation = keyof typeof asks;
export type Ask<O extends Operation> = z.infer<(typeof asks)[O]>;

export interface Hello {
  readonly program: 'idunn-router';
  readonly protocol: number;
  readonly fleet: string;
  readonly pid: number;
  /** The digest of the installed files that the router was started from, as given by the process that started it. */
  readonly build: string;
  /**
   * Activations whose process the router still needs from `identify`. Omitted by builds that do not track processes.
   */
  readonly unidentified?: readonly string[];
}

/** The reply type of each operation. `null` means that there is no such route. */
export interface Answers {
  readonly hello: Hello;
  readonly read: RouteState | null;
  readonly stage: Staged;
  readonly identify: 'identified';
  readonly publish: Published;
  readonly hold: 'held';
  readonly spare: 'spared';
  readonly release: 'released';
  readonly 'connect-ahead': 'connecting';
  readonly remove: 'removed';
  readonly open: number | null;
  readonly quiesce: number | null;
  readonly 'open-older': number | null;
  readonly drain: number | null;
  readonly shun: 'shunned';
  readonly share: 'shared';
  readonly tally: Tally | null;
  readonly 'switch-report': SwitchReport | null;
  readonly 'expect-observation': 'registered';
  readonly 'take-observation': MemberResponse | null;
  readonly 'observe-stream': RouteMember | null;
  readonly 'reload-certificates': 'reloaded';
  readonly 'reload-settings': 'reloaded';
  /** `null` if the target's settings ask for no sample. */
  readonly logins: readonly SampledLogin[] | null;
  readonly metrics: RouterMetrics;
  readonly stop: 'stopping';
  /** Never sent: the connection closes once the successor is serving. */
  readonly succeed: 'succeeded';
  readonly 'region-join': 'joined';
  readonly 'region-leave': 'left';
  readonly 'region-peers': 'set';
  readonly 'region-edge': 'set';
  readonly 'region-remove': 'removed';
  /** The other router's reply, or why there was none. */
  readonly 'region-ask': News | { readonly because: string };
  readonly 'region-read': RegionReport;
  /** The key with which another router may forward the service's requests to this one. */
  readonly 'forward-accept': string;
  readonly 'forward-reach': Reached;
  readonly 'forward-hold': 'done';
  readonly 'forward-pass': 'done';
  /** True while the service moves away: this router keeps its requests waiting, or forwards them to another machine. */
  readonly 'forward-read': boolean;
  readonly 'forward-end': 'done';
}

export const requestSchema = z.strictObject({ id: z.int().min(0), op: z.string(), ask: z.unknown() });

export interface Request {
  readonly id: number;
  readonly op: Operation;
  readonly ask: unknown;
}

export type Reply =
  | { readonly id: number; readonly ok: true; readonly value: unknown }
  | { readonly id: number; readonly ok: false; readonly refusal: Refusal };

/** Sent to every connection that has sent `hello`. */
export interface Notice {
  readonly event: Exclude<RouteEvent, { kind: 'link' }> | StampHeard;
}

export const isOperation = (text: string): text is Operation => Object.hasOwn(asks, text);
