import { z } from 'zod';
import { instant, refusal } from './common.ts';

export const certificateAnswer = z.object({
  schema: z.literal('idunn.certificate/v1'),
  name: z.string(),
  targets: z.array(z.string()),
  /** An unexpired certificate is stored. */
  valid: z.boolean(),
  /** An order is running or queued. */
  ordering: z.boolean(),
  /** `null` while `ordering`. */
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

export type CertificateAnswer = z.infer<typeof certificateAnswer>;
export type CertificateList = z.infer<typeof certificates>;
