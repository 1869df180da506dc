import { z } from 'zod';

const systemd = z.object({
  driver: z.literal('systemd'),
  namespace: z.string().nullable(),
  dynamicUser: z.boolean(),
  relaxed: z.array(z.string()),
  mounts: z.array(z.object({ source: z.string(), destination: z.string(), writable: z.boolean() })),
  devices: z.array(z.string()),
});

const container = z.object({
  driver: z.literal('container'),
  network: z.string(),
  mounts: z.array(z.object({ source: z.string(), destination: z.string(), writable: z.boolean() })),
  devices: z.array(z.string()),
  scratch: z.array(z.string()),
  stores: z.array(z.object({ path: z.string(), mount: z.string() })),
  port: z.exactOptional(z.int()),
  writable: z.exactOptional(z.literal(true)),
});

const nomad = z.object({ driver: z.literal('nomad') });

/** Who starts a program in the daemon's place. */
export const manager = z.discriminatedUnion('driver', [systemd, container, nomad]);

const haproxy = z.object({ driver: z.literal('haproxy') });

const nginx = z.object({ driver: z.enum(['nginx', 'nginx-stream']) });

/** Who carries a route in the router's place. */
export const proxy = z.discriminatedUnion('driver', [haproxy, nginx]);
