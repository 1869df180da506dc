import { createHash } from 'node:crypto';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { isRegionKey } from '@idunn/replication/packages';
import { z } from 'zod';

const PREFIX = 'idunn-region-1.';

const invitationSchema = z.object({
  name: z.string(),
  bucket: z.string(),
  credentials: z.union([
    z.literal('instance-role'),
    z.object({ accessKeyId: z.string(), secretAccessKey: z.string(), sessionToken: z.exactOptional(z.string()) }),
  ]),
  key: z.string().refine(isRegionKey),
  /** The region's earlier keys. What was encrypted before `idunn region rekey` needs them. */
  formerKeys: z.array(z.string().refine(isRegionKey)).optional(),
  autoScalingGroup: z.string().optional(),
  /** The IP address of the member that invites. An older Idunn ignores this and the following fields. */
  peer: z.string().optional(),
  bucketCa: z.string().nullish(),
  acme: z.object({ directory: z.string(), contact: z.string().nullable(), ca: z.string().nullable() }).optional(),
});

/** All that a machine needs to join. */
export type Invitation = z.infer<typeof invitationSchema>;

/** A checksum that detects a truncated or mistyped code, which would otherwise show as a wrong key much later. */
const checkOf = (body: string): string => createHash('sha256').update(body).digest('hex').slice(0, 8);

export function codeOf(invitation: Invitation): string {
  const body = Buffer.from(JSON.stringify(invitation)).toString('base64url');
  return `${PREFIX}${body}.${checkOf(body)}`;
}

/** Finds the code in pasted text, ignoring surrounding text and line breaks. */
export function readCode(text: string): Outcome<Invitation> {
  const invalid = (because: string): Outcome<never> => refused(refusal('region-code-invalid', because));
  const joined = text.replaceAll(/[\s\p{Cf}]/gu, '');
  if (!joined.includes(PREFIX)) return invalid(`That is no region’s code: one begins with ${PREFIX}`);
  const [, body = '', check] =
    /^([\w-]+)\.([0-9a-f]{8})/.exec(joined.slice(joined.indexOf(PREFIX) + PREFIX.length)) ?? [];
  if (check !== checkOf(body)) return invalid('The code is cut off or mistyped.');
  try {
    return ok(invitationSchema.parse(JSON.parse(Buffer.from(body, 'base64url').toString())));
  } catch {
    return invalid('The code is of another version of Idunn.');
  }
}
