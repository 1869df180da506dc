import { z } from 'zod';
import { port } from '../document/fields.ts';

/** nginx reads such a path literally between quotes, because it contains no variable, escape or pattern. */
export const isNginxPath = (path: string): boolean => /^\/[^\p{Cc}"$\\*?[\]:]*$/u.test(path);
export const NGINX_PATH = 'an absolute path without any of " $ \\ * ? [ ] :';

const path = z.string().max(1_024).refine(isNginxPath, NGINX_PATH);

/** The defaults are Debian's. */
export const nginxTable = z.strictObject({
  program: path.default('/usr/sbin/nginx'),
  configuration: path.default('/etc/nginx/nginx.conf'),
  /** Directories whose `*.conf` files the main file includes, in the `http` and `stream` blocks. */
  http: path.default('/etc/nginx/conf.d'),
  stream: path.default('/etc/nginx/stream.d'),
  /** The directory of Idunn's links for nginx. It must be persistent, and accessible to nginx's workers. */
  links: path.default('/var/lib/idunn-nginx'),
  /** A loopback port. If it is below 1024, no other user can bind it and impersonate nginx. */
  status_port: port.default(981),
});

export type NginxSettings = z.infer<typeof nginxTable>;

export const NGINX_DEFAULTS: NginxSettings = nginxTable.parse({});
