import { z } from 'zod';
import { port } from '../configuration/fields.ts';

/** Between quotes, nginx takes such a path as it stands: no variable, escape or pattern. */
export const isNginxPath = (path: string): boolean => /^\/[^\p{Cc}"$\\*?[\]:]*$/u.test(path);
export const NGINX_PATH = 'an absolute path without any of " $ \\ * ? [ ] :';

const path = z.string().max(1_024).refine(isNginxPath, NGINX_PATH);

/** The defaults are Debian's. */
export const nginxTable = z.strictObject({
  program: path.default('/usr/sbin/nginx'),
  configuration: path.default('/etc/nginx/nginx.conf'),
  /** Directories whose `*.conf` the main file includes, in the block of that name. */
  http: path.default('/etc/nginx/conf.d'),
  stream: path.default('/etc/nginx/stream.d'),
  /** Durable, and open to nginx's workers. */
  links: path.default('/var/lib/idunn-nginx'),
  /** On loopback. Below 1024, no other user can answer in nginx's place. */
  status_port: port.default(981),
});

export type NginxSettings = z.infer<typeof nginxTable>;

export const NGINX_DEFAULTS: NginxSettings = nginxTable.parse({});
