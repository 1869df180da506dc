import { z } from 'zod';
import { reasonShape } from './command.ts';

export const routeMaintenanceRequest = z.strictObject({ ...reasonShape, on: z.boolean() });

/** Who turned maintenance on, when and why. */
export const inMaintenance = z.object({ since: z.string(), actor: z.string(), reason: z.exactOptional(z.string()) });

export const routeMaintenance = z.object({
  schema: z.literal('idunn.route-maintenance/v1'),
  target: z.string(),
  /** `null` if maintenance is off. */
  maintenance: inMaintenance.nullable(),
  changed: z.boolean(),
  /** In a region: for each machine that may not have the change yet, the reason. */
  unconfirmed: z.exactOptional(z.array(z.string())),
});
export type RouteMaintenance = z.infer<typeof routeMaintenance>;

export const accessLine = z.discriminatedUnion('schema', [
  z.object({
    schema: z.literal('idunn.access-line/v1'),
    /** When the response ended. */
    at: z.string(),
    client: z.string(),
    method: z.string(),
    host: z.string(),
    /** The path without its query string. */
    path: z.string(),
    /** 499 means that the client disconnected before the response began. */
    status: z.int(),
    /** The size of the response body. */
    bytes: z.int(),
    durationMs: z.number(),
    /** The further website that got the request. Omitted for the first. */
    website: z.string().optional(),
  }),
  /** The number of requests missing from the log because its disk was too slow or full. */
  z.object({ schema: z.literal('idunn.access-gap/v1'), at: z.string(), dropped: z.int() }),
  /** Marks the end of the existing lines. With `stoppedAt`, a search reached its limit and read no later one. */
  z.object({ schema: z.literal('idunn.access-end/v1'), stoppedAt: z.string().optional() }),
]);
export type AccessLine = z.infer<typeof accessLine>;
