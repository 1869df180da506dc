import { z } from 'zod';
import { backupFile, pathInBackup } from './backup-file.ts';
import { acceptShape, checkpointShape } from './change-fields.ts';
import { splitShare } from './split.ts';

/** A valid name for a target, profile or operation. These names appear in file names and record ids. */
export const name = z.string().regex(/^[a-z0-9][a-z0-9-]{0,62}$/, 'a name is up to 63 of a-z, 0-9 and -');

export const operationId = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._:-]{0,127}$/, 'an operation id is up to 128 of A-Za-z0-9._:-');

/** The caller's reason for the request, as one line of free text. Every recorded request may carry one. */
export const reasonShape = {
  reason: z.exactOptional(
    z
      .string()
      .regex(/^\P{Cc}+$/u, 'a reason is one line of text')
      .max(500),
  ),
};

/** What the caller saw in `status`. If either has changed, the request is refused with `state-changed`. */
export const expectShape = {
  expect: z.exactOptional(z.strictObject({ generation: z.int().min(0), stateVersion: z.int().min(0) })),
};

const asked = {
  ...reasonShape,
  ...expectShape,
  /** The caller's own id for this exact request. A repeated request returns the first response (F24, I12). */
  operationId,
  target: name,
};
const withdrawn = { ...reasonShape, ...expectShape, operationId, transaction: z.string().min(1).max(255) };

/** A prefix of the id of a build, commit, release or incarnation. `null` means the previous release. */
const retained = z
  .string()
  .regex(/^(?:(?:[a-z0-9-]{1,63}@)?sha256:)?[0-9a-f]{4,64}$/, 'a release is named by 4 to 64 hexadecimal digits')
  .nullable();

const sha256 = z.templateLiteral(['sha256:', z.string().regex(/^[0-9a-f]{64}$/)]);

/** A prebuilt artifact, identified by its file's digest. `url` is `null` if it was uploaded. */
const broughtArtifact = z.strictObject({ id: name, sha256, url: z.string().max(2_048).nullable() });

const artifacts = z.exactOptional(
  z
    .array(broughtArtifact)
    .max(256)
    .refine((list) => new Set(list.map(({ id }) => id)).size === list.length, 'each artifact is named once'),
);

/** The one pair of contract documents for which a breaking change is allowed, as a refusal identified it. */
const allowance = { allowBreaking: z.exactOptional(sha256) };

const choices = {
  artifacts,
  /** Runs every build step again, even if its result is cached. */
  noCache: z.exactOptional(z.literal(true)),
  /** Abandons the target's previous state and accepts whatever its state root holds now. */
  newState: z.exactOptional(z.literal(true)),
  /** The migration runs although Idunn could not undo it. */
  withoutUndo: z.exactOptional(z.literal(true)),
  /** A Compose project's PostgreSQL may be dumped, and loaded into a newer major version. */
  upgradeDatabase: z.exactOptional(z.literal(true)),
  /** What the rehearsal finds on the copy only warns this time. A version that does not start is still refused. */
  deployAnyway: z.exactOptional(z.literal(true)),
  /** The deployment ends after its rehearsal with the outcome `done`, and its version waits for a look. */
  look: z.exactOptional(z.literal(true)),
  /** Deploys the version that waits for a look. Both fields and `ref` are those of `waiting` in the status. */
  goLive: z.exactOptional(z.strictObject({ release: sha256, replaces: sha256 })),
  /** The new version serves this percentage beside the live one, until an operator advances or aborts it. */
  split: z.exactOptional(splitShare),
  /** The `movedTags` of a Compose project's status. The deployment takes the images that these tags name now. */
  images: z.exactOptional(z.record(z.string().max(512), sha256)),
  /** A trial of this commit has confirmed the guesses in its recipe, or none is possible. */
  triedCommit: z.exactOptional(z.string().max(64)),
  ...allowance,
  ...acceptShape,
  ...checkpointShape,
};

export const commandRequest = z.discriminatedUnion('kind', [
  z.strictObject({ ...asked, kind: z.literal('up'), ref: z.string().min(1).max(255).nullable(), ...choices }),
  z.strictObject({ ...asked, kind: z.literal('takeover'), confirm: z.string().min(1).max(255) }),
  z.strictObject({ ...asked, kind: z.literal('restart') }),
  z.strictObject({
    ...asked,
    kind: z.literal('restore'),
    file: backupFile,
    /** Replaces only this volume, folder or file. It cannot be combined with the fields below. */
    path: z.exactOptional(pathInBackup),
    /** If the PostgreSQL server still has the state's database, it stays, and only the files are restored. */
    keepsDatabase: z.exactOptional(z.literal(true)),
    /** Allows a backup that was taken of this other service. */
    fromService: z.exactOptional(name),
    /** After the restore, deploys the commit that the backup belongs to, unless that commit is already live. */
    withCode: z.exactOptional(z.literal(true)),
    /** Also restores each part of the app whose backup was taken with this one. */
    withParts: z.exactOptional(z.literal(true)),
    ...acceptShape,
  }),
  z.strictObject({ ...asked, kind: z.literal('scale'), replicas: z.int().min(1).max(1_000) }),
  z.strictObject({ ...asked, kind: z.literal('down') }),
  z.strictObject({ ...asked, kind: z.literal('rollback'), to: retained, ...allowance, ...acceptShape }),
  z.strictObject({
    ...asked,
    kind: z.literal('remove'),
    deleteState: z.boolean(),
    /** The secrets of the data stay although the state is deleted, because a backup of it needs them. */
    keepSecrets: z.exactOptional(z.literal(true)),
    ...acceptShape,
  }),
  /** These end another transaction: `cancel` before its fence, `expire` in a phase that is taking too long. */
  z.strictObject({ ...withdrawn, kind: z.literal('cancel') }),
  z.strictObject({ ...withdrawn, kind: z.literal('expire') }),
]);

const batchTargets = z
  .array(
    z.strictObject({
      target: name,
      ref: z.string().min(1).max(255).nullable(),
      artifacts,
      triedCommit: choices.triedCommit,
    }),
  )
  .min(1)
  .refine((list) => new Set(list.map(({ target }) => target)).size === list.length, 'each target is named once');

/** One command over several targets. `remove` keeps their state. */
export const batchRequest = z
  .strictObject({
    ...reasonShape,
    ...expectShape,
    operationId,
    kind: z.enum(['up', 'restart', 'down', 'remove']),
    /** The batch's title in `status` and `history`. */
    title: z.string().regex(/^\P{Cc}{1,200}$/u, 'a title is one line of up to 200 characters'),
    targets: batchTargets,
    noCache: choices.noCache,
    /** Of the first target. */
    ...checkpointShape,
    parallel: z.exactOptional(z.int().min(1).max(64)),
    at: z.exactOptional(z.strictObject({ time: z.string().max(64), timeZone: z.string().max(64) })),
  })
  .refine(
    ({ kind, at, targets }) => at === undefined || (kind === 'up' && targets.every((one) => !one.artifacts)),
    'only an up without artifacts can be scheduled',
  )
  .refine(({ expect, targets }) => expect === undefined || targets.length === 1, 'preconditions are for one target');

export const batchPlanRequest = z.strictObject({ targets: batchTargets });

export const batchCancelRequest = z.strictObject(reasonShape);

export const planRequest = z.strictObject({
  target: name,
  ref: z.string().min(1).max(255).nullable(),
  artifacts,
  /** Pins the newest versions of the tools, for this plan and the later ones. */
  updateTools: z.exactOptional(z.literal(true)),
});

export const rollbackPlanRequest = z.strictObject({ target: name, to: retained });

/** The release package opens the envelope and treats all of its content as untrusted. */
export const authorizationRequest = z.strictObject({ target: name, envelope: z.json() });

/** Imports a build from an export. `directory` is an absolute path on the daemon's machine. */
export const takeBuildRequest = z.strictObject({ target: name, directory: z.string().startsWith('/').max(4_096) });

export const jobRunRequest = z.strictObject({ target: name, job: name, ...reasonShape });

export const keyRequest = z.strictObject({ target: name });

export const rotateKeyRequest = z.strictObject({ target: name, ...reasonShape });

export type CommandRequest = z.infer<typeof commandRequest>;
export type ArtifactRequest = z.infer<typeof broughtArtifact>;
export type BatchRequest = z.infer<typeof batchRequest>;
export type BatchPlanRequest = z.infer<typeof batchPlanRequest>;
export type PlanRequest = z.infer<typeof planRequest>;
export type AuthorizationRequest = z.infer<typeof authorizationRequest>;
export type JobRunRequest = z.infer<typeof jobRunRequest>;
export type KeyRequest = z.infer<typeof keyRequest>;
