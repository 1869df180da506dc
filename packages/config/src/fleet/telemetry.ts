import { isIP } from 'node:net';
import { z } from 'zod';
import { absolutePath, port } from '../document/fields.ts';

const ENCRYPTED_OR_LOCAL = /^(?:https:|http:\/\/(?:localhost|\[::1\]|127(?:\.\d+){3})(?::\d+)?(?:\/|$))/;

/** The `[telemetry]` of fleet.toml. */
export const telemetryTable = z
  .strictObject({
    /** The TCP address for metrics, because Prometheus cannot scrape a Unix socket. */
    metrics_listen: z
      .strictObject({
        host: z
          .string()
          .refine((host) => isIP(host) !== 0, 'an IP address')
          .default('127.0.0.1'),
        port,
      })
      .optional(),
    otlp_endpoint: z
      .url({ protocol: /^https?$/, error: 'the http or https URL of an OTLP/HTTP receiver' })
      .max(2_048)
      .refine((url) => !/^[^/]*\/\/[^/]*@|[?#]/.test(url), 'a URL without a password or a query')
      .optional(),
    otlp_token_file: absolutePath.optional(),
  })
  .refine(
    ({ otlp_endpoint = '', otlp_token_file }) =>
      otlp_token_file === undefined || ENCRYPTED_OR_LOCAL.test(otlp_endpoint),
    'otlp_token_file needs an otlp_endpoint that is https or on loopback',
  );

export type TelemetrySettings = z.infer<typeof telemetryTable>;
