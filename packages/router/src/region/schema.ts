import type { Refusal } from '@idunn/kernel';
import { z } from 'zod';
import { LIMITS } from '../limits.ts';
import { contractSchema } from '../model/schema.ts';

const name = z.string().min(1).max(256);

/** Who this router is in its region. `key`: a secret, the same for every member. */
export const identitySchema = z.strictObject({ member: name, address: name, key: name.min(32) });
export type RouterIdentity = z.infer<typeof identitySchema>;

export const peerSchema = z.object({ member: name, address: name });
export const peersSchema = z.array(peerSchema).max(LIMITS.regionPeers).readonly();
export type RegionPeer = z.infer<typeof peerSchema>;

const whereabouts = { service: name, stamp: z.int().min(1), home: peerSchema.nullable(), moving: z.boolean() };

/** Where a service is, as routers exchange it. Fields added by later versions are ignored. */
export const whereaboutsSchema = z.object(whereabouts);
export type Whereabouts = z.infer<typeof whereaboutsSchema>;

/**
 * The daemon's order for a service. An omitted `contract` stays unchanged, and `null` means that the service has no
 * route.
 */
export const edgeSchema = z.strictObject({
  ...whereabouts,
  contract: contractSchema.nullable().exactOptional(),
  /** This machine has that release of a static site on its own disk. */
  site: name.exactOptional(),
});
export type EdgeOrder = z.infer<typeof edgeSchema>;

const entrySchema = z.strictObject({
  ...whereabouts,
  contract: contractSchema.nullable(),
  /**
   * `set` means that this machine's daemon has named the service, and `heard` that only another router has. A `removed`
   * entry keeps its stamp, so that a peer's old report cannot bring the service back.
   */
  state: z.enum(['set', 'heard', 'removed']),
  /** The boot in which this machine's daemon reported this stamp. `null` if only another router reported it. */
  run: name.nullable(),
  /**
   * The release of a static site that this machine has, and the boot in which its daemon said so. `isOutdated`: the
   * home's router has since said that it serves another one, or none.
   */
  site: z.strictObject({ release: name, run: name, isOutdated: z.boolean() }).exactOptional(),
});
export type TableEntry = z.infer<typeof entrySchema>;

export const REGION_SCHEMA = 'idunn.router-region/v1';

export const regionStateSchema = z.strictObject({
  schema: z.literal(REGION_SCHEMA),
  identity: identitySchema,
  peers: peersSchema,
  entries: z.array(entrySchema).readonly(),
});
export type RegionState = z.infer<typeof regionStateSchema>;

/** What a router sends about itself in a stamp exchange. */
export const newsSchema = z.object({
  member: name,
  run: name,
  services: z.array(whereaboutsSchema).max(LIMITS.routes).readonly(),
  /** The release of each static site that it serves. Absent for a router that knows no copies of sites. */
  sites: z.record(name, name).exactOptional(),
});
export type News = z.infer<typeof newsSchema>;

const end = z.object({ address: name, port: z.int().min(0).max(65_535) });
const passed = { to: whereaboutsSchema, passes: z.int().min(1) };

/** The first line of every connection between two routers: what it is for. */
export const openingSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('stamps'), news: newsSchema }),
  z.object({ kind: z.literal('challenge'), name }),
  z.object({ kind: z.literal('daemon'), member: name }),
  // Routers of `6cc5d56c` ignore `website`, and would serve the request as the first website's.
  z.object({ kind: z.literal('requests'), ...passed, website: name.exactOptional() }),
  z.object({ kind: z.literal('stream'), ...passed, client: end, local: end }),
]);
export type PeerOpening = z.infer<typeof openingSchema>;

/** Why this router does not serve a route of the region. With `service: null`, why other routers cannot reach it. */
export interface TrafficProblem {
  readonly service: string | null;
  readonly refusal: Refusal;
}

export interface RegionReport {
  /** The highest stamp that the router knows of each service. */
  readonly stamps: Readonly<Record<string, number>>;
  readonly problems: readonly TrafficProblem[];
}

/** Another router has reported a higher stamp than this one knew. */
export interface StampHeard {
  readonly kind: 'heard';
  readonly service: string;
  readonly stamp: number;
}
