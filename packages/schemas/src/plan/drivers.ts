import { z } from 'zod';
import { compose } from './project.ts';

export const systemd = z.object({
  driver: z.literal('systemd'),
  /** The prefix of the unit names. `null` means `idunn-` plus the fleet's id. */
  namespace: z.string().nullable(),
  /** The binding names no user, so systemd allocates one. */
  dynamicUser: z.boolean(),
  /** The protections that are off. */
  relaxed: z.array(z.string()),
  mounts: z.array(z.object({ source: z.string(), destination: z.string(), writable: z.boolean() })),
  devices: z.array(z.string()),
});

export const container = z.object({
  driver: z.literal('container'),
  /** `host`, `none`, or one of the container engine's networks. */
  network: z.string(),
  mounts: z.array(
    z.object({
      source: z.string(),
      destination: z.string(),
      /** Whether the program may write to this mount. */
      writable: z.boolean(),
    }),
  ),
  devices: z.array(z.string()),
  /** Directories of the image that are writable, empty and in memory. */
  scratch: z.array(z.string()),
  /** Directories of the state, by name within the state root, that the image expects at its own paths. */
  stores: z.array(z.object({ path: z.string(), mount: z.string() })),
  /** The program's fixed port in the container's own network. A relay connects the endpoint's socket to this port. */
  port: z.exactOptional(z.int()),
  /** The image's directories are writable instead of read-only. The changes end with the container. */
  writable: z.exactOptional(z.literal(true)),
  /**
   * The image runs as its own user, who may be root. With `mapped`, its users are mapped to a range of unprivileged
   * ids. With `unmapped`, its root is the machine's root.
   */
  root: z.exactOptional(z.enum(['mapped', 'unmapped'])),
});

export const nomad = z.object({ driver: z.literal('nomad') });

export const kubernetes = z.object({
  driver: z.literal('kubernetes'),
  namespace: z.string(),
  /** How long the program has between SIGTERM and SIGKILL. */
  stopMs: z.number(),
  /** Two pods of the service never run at the same time, because its rollout is stop-then-start. */
  alone: z.exactOptional(z.literal(true)),
  /** Directories of the image that are writable and empty. */
  scratch: z.array(z.string()),
  /** The program's port in each pod. Absent if it has no endpoint. */
  port: z.exactOptional(z.int()),
  /**
   * The program may write to the image's directories, and the changes end with the container. If this is absent, the
   * directories are read-only.
   */
  writable: z.exactOptional(z.literal(true)),
});

/** The external manager that starts a program instead of the daemon. */
export const manager = z.discriminatedUnion('driver', [systemd, container, nomad, kubernetes, compose]);

export const haproxy = z.object({ driver: z.literal('haproxy') });

export const nginx = z.object({ driver: z.enum(['nginx', 'nginx-stream']) });

/** The external proxy that serves a route instead of the router. */
export const proxy = z.discriminatedUnion('driver', [haproxy, nginx]);
