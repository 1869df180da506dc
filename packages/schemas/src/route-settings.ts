import { z } from 'zod';
import { reasonShape } from './command.ts';

export const routeMaintenanceRequest = z.strictObject({ ...reasonShape, on: z.boolean() });
export type RouteMaintenanceRequest = z.infer<typeof routeMaintenanceRequest>;

/** Who turned maintenance on, when and why. */
export const inMaintenance = z.object({ since: z.string(), actor: z.string(), reason: z.exactOptional(z.string()) });

export const routeMaintenance = z.object({
  schema: z.literal('idunn.route-maintenance/v1'),
  target: z.string(),
  /** `null`: it is off. */
  maintenance: inMaintenance.nullable(),
  changed: z.boolean(),
});
export type RouteMaintenance = z.infer<typeof routeMaintenance>;

export const accessLine = z.discriminatedUnion('schema', [
  z.object({
    schema: z.literal('idunn.access-line/v1'),
    /** When the answer ended. */
    at: z.string(),
    client: z.string(),
    method: z.string(),
    host: z.string(),
    /** Without its query. */
    path: z.string(),
    /** 499: the client left before the answer began. */
    status: z.int(),
    /** Of the answer's body. */
    bytes: z.int(),
    durationMs: z.number(),
  }),
  /** So many requests are not in the log, because its disk was too slow or full. */
  z.object({ schema: z.literal('idunn.access-gap/v1'), at: z.string(), dropped: z.int() }),
  /** It follows the lines that were there. */
  z.object({ schema: z.literal('idunn.access-end/v1') }),
]);
export type AccessLine = z.infer<typeof accessLine>;
