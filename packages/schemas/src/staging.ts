import { z } from 'zod';
import { acceptShape } from './change-fields.ts';
import { changedRows } from './changed-rows.ts';
import { reasonShape } from './command.ts';
import { problem } from './common.ts';
import { state } from './plan/state.ts';

const environment = z.string().regex(/^[a-z0-9](?:[a-z0-9-]{0,47}[a-z0-9])?$/);

export const stagingRequest = z.strictObject({
  ...reasonShape,
  action: z.enum(['add', 'promote', 'copy']),
  /** The name of the environment. Its service is called SERVICE-NAME. */
  name: environment,
  /** The environment above it: the one that it promotes to, or whose data it gets. It defaults to production. */
  upper: environment.optional(),
  /** For `promote` and `copy`: whether other environments may lie between the two. */
  allowSkip: z.boolean().optional(),
  /**
   * For `promote` to a guarded production: the caller has given both the flag and the environment variable that unlock
   * it.
   */
  allowGuarded: z.boolean().optional(),
  /** For `add`: guards production, also if the service already has stagings without a guard. */
  guard: z.boolean().optional(),
  /** For `add`: the machine that runs the staging service. It defaults to production's machine. */
  machine: z.string().min(1).max(255).optional(),
  /** For `add`: the lasting consents that the staging and its parts get. */
  ...acceptShape,
  /** For `promote`: the commit that the caller saw in staging. */
  commit: z.string().max(64).optional(),
});
export type StagingRequest = z.infer<typeof stagingRequest>;

const begun = z.object({
  kind: z.enum(['down', 'restore', 'up']),
  target: z.string(),
  operationId: z.string(),
  transaction: z.string(),
  /** The backup of a restore, or the commit of a deployment. */
  subject: z.string().nullable(),
});

export const stagingEvent = z.discriminatedUnion('schema', [
  z.object({ schema: z.literal('idunn.staging-progress/v1'), text: z.string() }),
  z.object({
    schema: z.literal('idunn.staging/v1'),
    /** Staging's service, and then its parts. */
    services: z.array(z.string()).readonly(),
    machine: z.string(),
    /** What staging runs, or should run first. `null` for a ready-made image. */
    commit: z.string().nullable(),
    /** The commands that the daemon has queued, in their order. */
    commands: z.array(begun).readonly(),
    notes: z.array(z.string()).readonly(),
    /** For `copy`. It is absent if an older Idunn made the copy. */
    changedRows: z.exactOptional(changedRows),
  }),
  problem,
]);
export type StagingEvent = z.infer<typeof stagingEvent>;

export const scrubbedCopyRequest = z.strictObject({
  ...reasonShape,
  /** The service of another fleet that gets the copy, with the state of its plan. */
  owner: z.strictObject({ target: z.string().regex(/^[a-z0-9][a-z0-9._-]*$/), state }),
  scrub: z.union([z.array(z.string()).min(1), z.literal(false)]).optional(),
  neutralise: z.array(z.strictObject({ what: z.string(), statement: z.string().min(1) })).max(100),
  uploads: z.boolean(),
  /** For a Compose project: the container in which `scrub` runs, if not the website's. */
  container: z.string().min(1).max(128).optional(),
});

export const copyTaken = z.object({
  schema: z.literal('idunn.copy-taken/v1'),
  commands: z.array(begun).readonly(),
  notes: z.array(z.string()).readonly(),
  changedRows: z.exactOptional(changedRows),
});
