import { z } from 'zod';

/** The paths and port of this machine's HAProxy. */
export interface HaproxySettings {
  /** HAProxy's master socket (`-S`). */
  readonly socket: string;
  /** A directory that HAProxy reads (`-f`), in which Idunn keeps its files. */
  readonly directory: string;
  readonly program: string;
  /** The loopback port at which HAProxy reaches the router, for the routes of a region. */
  readonly router_port: number;
}

const path = z
  .string()
  .max(4_096)
  .regex(/^\/[^'"\\;\p{Cc}]*$/u, 'an absolute path without quotes, \\ or ;');

export const haproxyTable = z.strictObject({
  socket: path.default('/run/haproxy-master.sock'),
  directory: path.default('/etc/haproxy/idunn'),
  program: path.default('/usr/sbin/haproxy'),
  router_port: z.int().min(1).max(65_535).default(18_999),
});

/** Without a `[haproxy]` table, Debian's paths are used. */
export const haproxyOf = (fleet: { readonly haproxy?: HaproxySettings | undefined }): HaproxySettings =>
  fleet.haproxy ?? haproxyTable.parse({});
