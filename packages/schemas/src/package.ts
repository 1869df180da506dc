import { z } from 'zod';
import { digest, problem } from './common.ts';

/** `REPOSITORY[:TAG][@DIGEST]`. */
const name = z.string().min(1).max(512);
const id = z.string().regex(/^[a-z0-9][a-z0-9-]{0,62}$/);

/** `pack` packages the build that a target serves, so the caller can sign the package's digest before `push`. */
export const packageRequest = z.discriminatedUnion('action', [
  z.strictObject({ action: z.literal('pack'), name, target: id, tenant: id.optional() }),
  z.strictObject({
    action: z.literal('push'),
    name,
    digest,
    referrers: z.array(z.strictObject({ artifactType: z.string().min(1).max(255), bytes: z.base64() })).max(8),
    /** An SBOM for the fleet's authority to sign. */
    sbom: z.base64().optional(),
  }),
  z.strictObject({ action: z.literal('pull'), name }),
]);

export const packageAnswer = z.object({
  schema: z.literal('idunn.package/v1'),
  repository: z.string(),
  tag: z.string().nullable(),
  digest,
  /** The build that the package claims to contain. Only a deployment checks who signed that claim. */
  build: digest,
  commit: z.string(),
  tenant: z.string().nullable(),
  /** The CPU architectures that the package runs on. Empty if it names none. Versions before 0.2.0 omit the field. */
  architectures: z.array(z.string()).optional(),
  referrers: z.int(),
  /** The size of the packed artifacts. */
  bytes: z.int(),
  /** The bytes transferred over the network for this request. */
  movedBytes: z.int(),
});

/** One line of the response. The last line is the package or a refusal. */
export const packageEvent = z.discriminatedUnion('schema', [
  z.object({ schema: z.literal('idunn.package-progress/v1'), doneBytes: z.int(), totalBytes: z.int() }),
  packageAnswer,
  problem,
]);

export type PackageRequest = z.infer<typeof packageRequest>;
export type PackageAnswer = z.infer<typeof packageAnswer>;
export type PackageEvent = z.infer<typeof packageEvent>;
