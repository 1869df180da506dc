import {
  activationSchema as activationDocumentSchema,
  observedRuntimeSchema,
  opaqueIdentitySchema,
  processIdentitySchema,
  windowsIdentitySchema,
} from '@idunn/readiness';
import { z } from 'zod';
import { digestSchema, epochSchema, incarnationSchema, nameSchema } from './fields.ts';

const handleFields = {
  version: z.literal(1),
  driver: z.literal('process'),
  target: nameSchema,
  activation: nameSchema,
  identity: processIdentitySchema,
  argv: z.exactOptional(digestSchema),
};

export const handleSchema = z.discriminatedUnion('driver', [
  z.strictObject(handleFields),
  z.strictObject({ ...handleFields, driver: z.literal('windows'), identity: windowsIdentitySchema }),
  z.strictObject({ ...handleFields, driver: z.literal('opaque'), identity: opaqueIdentitySchema }),
]);

/** A sealed release with its plan. */
export const deployableSchema = z.strictObject({
  incarnation: incarnationSchema,
  plan: digestSchema,
  release: digestSchema,
  build: digestSchema,
  revision: nameSchema,
  /** The plan's `imagesMark`, if one commit can run with different images. */
  imagesMark: nameSchema.exactOptional(),
});
export type Deployable = z.infer<typeof deployableSchema>;

const issued = { id: nameSchema };
const minted = { ...issued, document: activationDocumentSchema };
const observed = { ...minted, handle: handleSchema, observed: observedRuntimeSchema };

/**
 * One launch, from the issuing of its id until its activation is current. Each step carries the data of all earlier
 * steps.
 */
export const launchSchema = z.discriminatedUnion('step', [
  z.strictObject({ step: z.literal('issued'), ...issued }),
  z.strictObject({ step: z.literal('minted'), ...minted }),
  z.strictObject({ step: z.literal('observed'), ...observed }),
  z.strictObject({ step: z.literal('current'), ...observed }),
]);
export type Launch = z.infer<typeof launchSchema>;
export type ObservedLaunch = Extract<Launch, { step: 'observed' | 'current' }>;

/** An incarnation and the process that runs it. `epoch` is the epoch of its lease, or `null` without state. */
export const replicaSchema = z.strictObject({
  ...deployableSchema.shape,
  document: activationDocumentSchema,
  handle: handleSchema,
  observed: observedRuntimeSchema,
  epoch: epochSchema.nullable(),
  /**
   * The process read the nonce back through its own connections when it took the lease, so the epoch fences whatever
   * remains of it.
   */
  echoed: z.boolean(),
});
export type Replica = z.infer<typeof replicaSchema>;

export const deployableOf = (whole: Deployable): Deployable => ({
  incarnation: whole.incarnation,
  plan: whole.plan,
  release: whole.release,
  build: whole.build,
  revision: whole.revision,
  ...imagesMarkOf(whole),
});

export const imagesMarkOf = (of: { readonly imagesMark?: string | undefined }): Pick<Deployable, 'imagesMark'> =>
  of.imagesMark === undefined ? {} : { imagesMark: of.imagesMark };

export const replicaOf = (
  subject: Deployable,
  launch: ObservedLaunch,
  epoch: number | null,
  echoed: boolean,
): Replica => ({
  ...deployableOf(subject),
  document: launch.document,
  handle: launch.handle,
  observed: launch.observed,
  epoch,
  echoed,
});

/** A replica without the extra fields that a record stores with it. */
export const bareReplica = (replica: Replica): Replica => ({
  ...deployableOf(replica),
  document: replica.document,
  handle: replica.handle,
  observed: replica.observed,
  epoch: replica.epoch,
  echoed: replica.echoed,
});

/** A replica as the last step of its launch, for a rollback that continues with the same process. */
export const launchOf = (replica: Replica): ObservedLaunch => ({
  step: 'current',
  id: replica.document.activation,
  document: replica.document,
  handle: replica.handle,
  observed: replica.observed,
});
