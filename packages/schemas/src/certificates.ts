import { z } from 'zod';
import { instant, refusal } from './common.ts';

export const certificateAnswer = z.object({
  schema: z.literal('idunn.certificate/v1'),
  name: z.string(),
  targets: z.array(z.string()),
  /** The wildcard that covers this name. The fields below are then the wildcard's. */
  wildcard: z.string().optional(),
  /** An unexpired certificate is stored. */
  valid: z.boolean(),
  /** An order is running or queued. */
  ordering: z.boolean(),
  /** When Idunn orders the certificate next. It is `null` while `ordering` is true. */
  nextOrderAt: instant.nullable(),
  issued: z
    .object({
      file: z.string(),
      serial: z.string(),
      expiresAt: instant,
      directory: z.string().nullable(),
      challenge: z.enum(['http-01', 'tls-alpn-01']).nullable(),
    })
    .nullable(),
  /** The number of consecutive failed orders. `failure` says why the last one failed. */
  failures: z.int(),
  failure: refusal.nullable(),
});

export const certificates = z.object({
  schema: z.literal('idunn.certificates/v1'),
  directory: z.string().nullable(),
  certificates: z.array(certificateAnswer),
});

export const renewCertificateRequest = z.strictObject({ name: z.string().min(1).max(253) });

export const wildcardList = z.object({
  schema: z.literal('idunn.wildcards/v1'),
  wildcards: z.array(
    z.object({
      certificate: certificateAnswer,
      /** The DNS provider. `null` if the secret that names the provider cannot be read. */
      provider: z.string().nullable(),
      /** The host names that use this wildcard certificate. */
      covers: z.array(z.string()),
    }),
  ),
  /** The DNS providers that the page offers. */
  providers: z.array(
    z.object({
      code: z.string(),
      title: z.string(),
      credentials: z.array(z.object({ name: z.string(), label: z.string() })),
    }),
  ),
  /** Whether the fleet has a certificate authority, such as Let's Encrypt. */
  hasAuthority: z.boolean(),
});

const credential = z
  .string()
  .trim()
  .min(1)
  .max(8_192)
  .refine((value) => !value.includes('\0'), 'text without a NUL');

export const setWildcardRequest = z.strictObject({
  /** The domain, with or without `*.` in front. */
  name: z.string().min(1).max(200),
  /** The DNS provider's code in lego, the ACME client. */
  provider: z.string().regex(/^[a-z0-9][a-z0-9-]{0,63}$/, 'a provider’s code in lower case, such as cloudflare'),
  /** The environment variables that lego needs for that provider. No response contains them. */
  credentials: z.record(z.string().regex(/^[A-Z][A-Z0-9_]{0,127}$/), credential),
  agreeToTerms: z.boolean().optional(),
});

export const removeWildcardRequest = z.strictObject({ name: z.string().min(1).max(253) });

export type WildcardList = z.infer<typeof wildcardList>;
export type SetWildcardRequest = z.infer<typeof setWildcardRequest>;
export type CertificateAnswer = z.infer<typeof certificateAnswer>;
export type CertificateList = z.infer<typeof certificates>;
