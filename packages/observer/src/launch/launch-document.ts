import { headerSchema, type Outcome, ok, openEnvelope, verificationKey } from '@idunn/kernel';
import { expectedSchema } from '@idunn/readiness';
import { z } from 'zod';

/**
 * The launch document of docs/reference/workload-protocol.md, restricted for an observer: no state, no endpoint, no
 * other observer.
 */
const launchSchema = z.strictObject({
  header: headerSchema,
  target: z.string(),
  incarnation: z.custom<`${string}@sha256:${string}`>((value) => typeof value === 'string'),
  activation: z.string(),
  authority: z.strictObject({ keyId: z.string(), publicKey: z.string() }),
  observer: z.null(),
  endpoint: z.null(),
  expected: expectedSchema,
  state: z.null(),
  presenceEveryMs: z.int().positive(),
  secrets: z.array(z.string()),
});
export type ObserverLaunch = Readonly<z.infer<typeof launchSchema>>;

const authoritySchema = z.looseObject({ authority: z.looseObject({ publicKey: z.string() }) });
const audienceSchema = z.looseObject({ header: headerSchema });

/**
 * Parses the launch document. The program trusts the directory that it was given, so it verifies the envelope with the
 * authority key inside it. That key then verifies all later messages. Throws if the text is not a launch document.
 */
export function readLaunch(text: string): Outcome<ObserverLaunch> {
  const envelope: unknown = JSON.parse(text);
  const { payload } = z.looseObject({ payload: z.string() }).parse(envelope);
  const inside: unknown = JSON.parse(Buffer.from(payload, 'base64').toString('utf8'));
  const key = verificationKey(authoritySchema.parse(inside).authority.publicKey);
  const { audience } = audienceSchema.parse(inside).header;
  const opened = openEnvelope({ envelope, keys: [key], schema: 'idunn.launch/v1', shape: launchSchema, audience });
  return opened.ok ? ok(opened.value.payload) : opened;
}
