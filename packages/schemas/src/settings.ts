// The API calls of the dashboard's Settings tab and of `idunn edit`. Only `idunn edit` transfers a binding's text.
import { z } from 'zod';
import { acceptShape } from './change-fields.ts';
import { expectShape, operationId, reasonShape } from './command.ts';
import { refusal } from './common.ts';
import { routeChange } from './domains.ts';
import { serviceWishes } from './new-service.ts';
import { plan } from './plan.ts';

const text = z
  .string()
  .max(65_536)
  .regex(/^[^\u007f\p{Cs}]*$/u, 'text without control characters');
const words = z.array(text).max(1_024);

const previews = z.strictObject({
  domain: text,
  sameSite: z.boolean(),
  branches: words,
  max: z.int(),
  data: z.enum(['empty', 'copy']),
  seed: words,
  /** The command that scrubs copied data. `false` declares that the copy needs no scrubbing. */
  scrub: z.union([words, z.literal(false)]),
  neutralise: z.array(z.strictObject({ what: text, statement: text })).max(100),
  uploads: z.boolean(),
  /** The plain values of `[previews.environment]`. Its secrets and placeholders are neither shown nor changed. */
  variables: z.record(text, text),
});

/** One entry for each container of a Compose project. Any other service has one, whose `container` is `null`. */
const limits = z
  .array(z.strictObject({ container: text.nullable(), memoryBytes: z.int().nullable(), cpuMillis: z.int().nullable() }))
  .max(256);

/** With `cron: null`, the service has no schedule of its own. */
const backups = z.strictObject({ cron: text.nullable(), timeZone: text, keep: z.int() });

/** The stages of a rollout. `shares` are percentages, and the rest is as in a policy. Each has a default. */
const canary = z
  .strictObject({
    shares: z.array(z.number()).max(16),
    windowMs: z.int(),
    by: text,
    minRequests: z.int(),
  })
  .partial();

const section = z.enum([
  'repository',
  'deployOnPush',
  'watchPaths',
  'previews',
  'limits',
  'replicas',
  'canary',
  'healthPath',
  'backups',
  'compress',
]);
export type SettingsSection = z.infer<typeof section>;

export const serviceSettings = z.object({
  schema: z.literal('idunn.settings/v1'),
  target: z.string(),
  /** Identifies the binding's text. A request for a change must include this digest. */
  digest: z.string(),
  /** The sections that this kind of service has. */
  sections: z.array(section),
  /** Why the dashboard cannot change a setting now. The key is a section's name, or `offsite`. */
  locked: z.record(z.string(), z.string()),
  repository: z.object({ origin: z.string(), branch: z.string() }).nullable(),
  deployOnPush: z.boolean(),
  /** The paths in which a push must change something to deploy. Empty if every push deploys. */
  watchPaths: z.exactOptional(words),
  previews: previews.nullable(),
  /** Whether the fleet has a certificate authority, such as Let's Encrypt. */
  hasAuthority: z.boolean(),
  limits,
  /** For each service of a Compose project, the binding's number of containers. `null` leaves it to the file. */
  replicas: z.array(z.object({ service: z.string(), isFirstWebsite: z.boolean(), saved: z.int().nullable() })),
  /** `policy` means that the binding names a policy of the operator's own. */
  canary: z.enum(['on', 'off', 'policy']),
  healthPath: z.string().nullable(),
  /** What the live version runs with. */
  live: z.object({ healthPath: z.string().nullable(), limits }).nullable(),
  backups,
  /** The schedule that applies while the service has none of its own. */
  impliedSchedule: z.object({ cron: z.string(), timeZone: z.string() }).nullable(),
  offsite: z.object({ bucket: z.string(), keepDays: z.int(), isCovered: z.boolean() }).nullable(),
  compress: z.boolean(),
  /** The agent of the service's machine has refused `compress`, or another newer setting of the router. */
  isAgentTooOld: z.boolean(),
  /** The project's grants. `null` unless the service is a Compose project. */
  grants: z.array(z.string()).nullable(),
});
export type ServiceSettings = z.infer<typeof serviceSettings>;

/** With `dryRun`, the daemon only answers what the change would do. */
const edit = { ...reasonShape, digest: z.string().max(128), dryRun: z.boolean().optional() };

/** Changes a service's settings. An omitted field keeps its value. */
export const changeSettingsRequest = z.strictObject({
  ...edit,
  ...expectShape,
  /** The id for the deployment. If it has one already, nothing is saved, and the answer names that deployment. */
  operationId: operationId.optional(),
  repository: serviceWishes
    .pick({ origin: true, branch: true, login: true, hostKey: true, sharedCredential: true })
    .optional(),
  deployOnPush: z.boolean().optional(),
  /** An empty list lets every push deploy. */
  watchPaths: words.optional(),
  previews: previews.nullable().optional(),
  agreeToTerms: z.boolean().optional(),
  limits: limits.optional(),
  /** By service. A service that is omitted keeps its number. */
  replicas: z.record(text, z.int().nullable()).optional(),
  /** `null` turns canary rollouts off. */
  canary: canary.nullable().optional(),
  healthPath: text.nullable().optional(),
  backups: backups.optional(),
  compress: z.boolean().optional(),
});
export type ChangeSettingsRequest = z.infer<typeof changeSettingsRequest>;

export const settingsChange = z.object({
  schema: z.literal('idunn.settings-change/v1'),
  target: z.string(),
  /** The keys of the binding that change, with their values in TOML. */
  changes: plan.shape.difference.unwrap().shape.changes,
  /** What follows from the change, in sentences. */
  notes: z.array(z.string()),
  /** How the live commit would run differently. Set only if the change needs a deployment. */
  difference: plan.shape.difference,
  /** Why the new text cannot be deployed now, although it is valid. */
  obstacle: z.exactOptional(refusal),
  deployment: routeChange.shape.deployment,
});
export type SettingsChange = z.infer<typeof settingsChange>;

export const bindingText = z.object({
  schema: z.literal('idunn.binding-text/v1'),
  target: z.string(),
  file: z.string(),
  digest: z.string(),
  text: z.string(),
});
export type BindingText = z.infer<typeof bindingText>;

export const replaceBindingRequest = z.strictObject({ ...edit, text: z.string(), deploys: z.boolean().optional() });
export type ReplaceBindingRequest = z.infer<typeof replaceBindingRequest>;

export const deleteAppRequest = z.strictObject({ ...reasonShape, ...acceptShape, deleteState: z.boolean() });

export const openCheckpointRequest = z.strictObject(reasonShape);

/** `checkpoint` is `null` for a service that has never served. Its settings stay saved if a deployment fails. */
export const openedCheckpoint = z.object({
  schema: z.literal('idunn.checkpoint/v1'),
  checkpoint: z.string().nullable(),
});

/** Without `hasFailed`, the caller only stops following the deployment. */
export const closeCheckpointRequest = z.strictObject({ checkpoint: z.string().max(128), hasFailed: z.boolean() });

export const closedCheckpoint = z.object({ schema: z.literal('idunn.checkpoint-closed/v1'), isUndone: z.boolean() });
