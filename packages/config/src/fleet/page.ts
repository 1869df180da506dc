import { isIP } from 'node:net';
import { z } from 'zod';
import { absolutePath, httpsUrl, port } from '../document/fields.ts';

const isLoopback = (host: string): boolean => host.startsWith('127.') || host === '::1';

/** The `[page]` of fleet.toml: where the daemon itself listens for browsers. */
export const pageTable = z
  .strictObject({
    listen: z.strictObject({
      host: z
        .string()
        .refine((host) => isIP(host) !== 0 && !host.includes('%'), 'an IP address')
        .default('127.0.0.1'),
      port,
    }),
    /** The address in the browser, if TLS terminates here or at a proxy. */
    origin: httpsUrl('an https URL')
      .max(300)
      .refine((url) => new URL(url).href === `${new URL(url).origin}/`, 'only scheme, host and port')
      .optional(),
    cert_file: absolutePath.optional(),
    key_file: absolutePath.optional(),
  })
  .refine(({ cert_file, key_file }) => !cert_file === !key_file, 'cert_file and key_file go together')
  .refine(
    ({ listen, origin, cert_file }) => origin !== undefined || (isLoopback(listen.host) && cert_file === undefined),
    'with TLS, or on another address than loopback, origin must name the https address of the page',
  );

export type PageSettings = z.infer<typeof pageTable>;
