// The schema of a binding: the operator's file that says where a service comes from, and what it may use.

import { isLasting, LINUX_CAPABILITIES, TOOL_NAMES } from '@idunn/kernel';
import { DEFAULTS_NAME } from '@idunn/kernel/defaults';
import { z } from 'zod';
import {
  absolutePath,
  contractName,
  cronExpression,
  durationMs,
  environmentName,
  HOUR_MS,
  id,
  machinePath,
  objectId,
  positive,
  program,
  ref,
  relativePath,
  secretName,
  target,
  timeZone,
  word,
} from '../document/fields.ts';
import { DAY_MS, LIST_LIMIT, list, MEBIBYTE } from '../document/limits.ts';
import { span } from '../document/span.ts';
import { tenantName } from '../fleet/tenants.ts';
import { PROTECTIONS } from '../model/drivers.ts';
import { OWN_NODE } from '../model/graph.ts';
import { PUSHED_ORIGIN, PUSHED_REF } from '../names/origin.ts';
import { REGISTRY_HOST_PATTERN } from '../names/reference.ts';
import { accessShape, forgeTable, origin, reference } from './access.ts';
import { cpuMillis, interpreter, network, runner } from './build-tables.ts';
import { composeTable } from './compose.ts';
import { generatedShape } from './generated.ts';
import { externalCapability, graphShape } from './graph.ts';
import { packageShape } from './package.ts';
import { prebuiltTable } from './prebuilt.ts';
import { previewShape } from './previews.ts';
import { endpoint, route } from './route.ts';
import { launchWordOrSecret, secretTable } from './secrets.ts';
import { watchPaths } from './watch-paths.ts';

export const DEFAULT_REHEARSAL_MS = 30_000;
export const DEFAULT_COPY_LIMIT_BYTES = 1_024 ** 3;

const publicKey = z.string().refine(isPublicKey, 'a raw Ed25519 public key: 32 bytes in base64');

const source = z.strictObject({
  /** If omitted, both default to the pushed commits, which a file cannot name explicitly. */
  origin: origin.optional().transform((named) => named ?? PUSHED_ORIGIN),
  ref: ref.optional().transform((named) => named ?? PUSHED_REF),
  ...accessShape,
  ...packageShape,
  ...generatedShape,
  /**
   * How often to poll the origin for a new commit of `ref`, which is then deployed. If omitted, there is no polling.
   */
  poll: span('1s', '1d').optional(),
  /** Deploys each new commit of `ref`, and needs no `poll`. */
  deploy_on_push: z.boolean().optional(),
  /** A new commit is deployed only if it differs from the live one in these paths. */
  watch_paths: watchPaths.optional(),
  /** Whether commits may be pushed from a clone. */
  push: z.boolean().optional(),
  /** The limit for all pushed commits of the target together. */
  push_max_bytes: positive(Number.MAX_SAFE_INTEGER).optional(),
  /** Required unless the source is a package. */
  minimum_revision: objectId.optional().transform((named) => named ?? ''),
  selection: z.enum(['ref-head', 'pinned-object', 'signed-authorization']).default('ref-head'),
  /** With `pinned-object`: the commit that is deployed. */
  commit: objectId.optional(),
  /** With `signed-authorization`: the public keys that may authorize a commit. */
  authorizers: list(publicKey),
  /** The authorities whose exported builds may be sealed here without building again. */
  builders: list(publicKey),
  recipe: relativePath.default('deployment/idunn/recipe.toml'),
  /** The text of the recipe for a commit that has no file at `recipe`. */
  fallback: z.strictObject({ recipe: z.string().max(262_144) }).optional(),
  /** The allowed submodules. Any submodule that is not listed is refused. */
  submodule: list(z.strictObject({ path: relativePath, origin, ref, ...accessShape })),
  lfs_pointers: z.enum(['refuse', 'keep']).default('refuse'),
  outside_links: z.enum(['refuse', 'omit']).optional(),
  colliding_names: z.enum(['refuse', 'keep']).default('refuse'),
});

const mount = z.strictObject({ source: absolutePath, destination: absolutePath, writable: z.boolean().default(false) });

/** The name of a user or group, never a numeric id. The machine resolves names to ids. */
const accountName = z.string().regex(/^[a-zA-Z_][a-zA-Z0-9_.-]{0,31}$/, 'the name of a user or group');
const groupId = z.int().positive().max(4_294_967_294);

/** Per-target directories that override the fleet's. */
const roots = z.strictObject({
  source: absolutePath.optional(),
  cache: absolutePath.optional(),
  output: absolutePath.optional(),
  release: absolutePath.optional(),
  runtime: absolutePath.optional(),
});

const isHostAndPort = (text: string): boolean => /:\d+$/.test(text) && URL.parse(`postgres://${text}`)?.host === text;

const state = z.strictObject({
  id: id.optional(),
  root: machinePath,
  /** The server of the recipe's PostgreSQL store. The secret holds Idunn's own URL. */
  postgres: z
    .strictObject({
      secret: secretName,
      pooler: z
        .string()
        .refine(
          (text) => isHostAndPort(text.replace(/^\{role\}\.[\w-]+@/, '')),
          'a host and a port, such as "127.0.0.1:6432"',
        )
        .optional(),
    })
    .optional(),
  /** The server of the recipe's MySQL store. The secret holds Idunn's own URL. */
  mysql: z.strictObject({ secret: secretName }).optional(),
  own_database: z.boolean().optional(),
  overlap: z.boolean().optional(),
  shared_writers: z.boolean().optional(),
  transition: z.enum(['none', 'migrate', 'fresh-root']).default('none'),
  irreversible_cut: z.enum(['refuse', 'permit']).default('refuse'),
  require_undo: z.boolean().optional(),
  backup_on_deploy: z.boolean().optional(),
  backup_in_parts: z.boolean().optional(),
  backup_scheduled_in_parts: z.boolean().optional(),
  link_large_folders: z.boolean().optional(),
  folders: z.record(z.string().min(1).max(1_024), z.enum(['link', 'copy'])).optional(),
  backup_root: absolutePath.optional(),
  backup_schedule: cronExpression.optional(),
  backup_time_zone: timeZone.unwrap().optional(),
  backup_keep: z.int().min(1).max(1_000).optional(),
  backup_try_days: z.int().min(0).max(365).optional(),
  /** A group for the state, in addition to the workload's own users. `gid` must match the name. */
  group: z.strictObject({ name: accountName, gid: groupId }).optional(),
});

const capabilityGrant = z
  .string()
  .refine(
    (grant) => LINUX_CAPABILITIES.some((name) => grant === `cap:${name}`),
    'cap: and a capability of Linux, such as "cap:NET_BIND_SERVICE"',
  );

const workload = z.strictObject({
  driver: z.enum(['process', 'systemd', 'container', 'nomad', 'static-release']).default('process'),
  single_process: z.boolean().default(false),
  workers: z.boolean().optional(),
  unit_namespace: z
    .string()
    .regex(/^[A-Za-z0-9][\w-]{0,62}$/, 'up to 63 letters, digits, dashes and underscores')
    .optional(),
  relax: z.array(z.enum(PROTECTIONS)).max(LIST_LIMIT).optional(),
  release_root: absolutePath.optional(),
  current_link: absolutePath.optional(),
  carry: z.strictObject({ source: absolutePath, destination: relativePath }).optional(),
  /** How long after a flip the hashed assets of earlier releases are still served. */
  keep_assets: span('0s', '365d').optional(),
  user: accountName.optional(),
  /** Alternates with `user`. */
  alternate_user: accountName.optional(),
  /** The primary group. Defaults to that of `user`. */
  group: accountName.optional(),
  network: id.optional(),
  container_root: z.enum(['mapped', 'unmapped']).optional(),
  root_allowed_for: id.optional(),
  mount: list(mount),
  devices: list(absolutePath),
  grants: z.array(capabilityGrant).max(LIST_LIMIT).optional(),
});

const limits = z.strictObject({
  memory_bytes: positive(Number.MAX_SAFE_INTEGER).optional(),
  processes: positive(1_000_000).optional(),
  open_files: positive(10_000_000).optional(),
  cpu_millis: cpuMillis.optional(),
  log_bytes: positive(1_024 * MEBIBYTE).default(8 * MEBIBYTE),
  log_files: positive(100).default(4),
});

const rollout = z.strictObject({
  strategy: z.enum(['candidate-then-promote', 'stop-then-start']).default('candidate-then-promote'),
  reason: z.string().trim().min(1).max(300).optional(),
  drain_ms: durationMs(DAY_MS).default(30_000),
});

const deadline = (defaultMs: number) => durationMs(DAY_MS).default(defaultMs);
const deadlines = z.strictObject({
  materialize_ms: deadline(10 * 60_000),
  seal_ms: deadline(60 * 60_000),
  start_ms: deadline(30_000),
  warming_ms: deadline(60_000),
  handover_ms: deadline(10_000),
  relinquish_ms: deadline(5_000),
  ready_ms: deadline(60_000),
  route_ms: deadline(10_000),
  stop_ms: deadline(10_000),
});

/** The lower limits keep a program that always crashes from taking a core. */
const backoffMs = z.int().min(100).max(HOUR_MS);
const continuity = z
  .strictObject({
    failed_after_ms: durationMs(DAY_MS).optional(),
    immediate_restarts: positive(10).optional(),
    backoff_ms: backoffMs.optional(),
    max_backoff_ms: backoffMs.optional(),
  })
  .refine(({ backoff_ms = 0, max_backoff_ms = HOUR_MS }) => backoff_ms <= max_backoff_ms, {
    path: ['max_backoff_ms'],
    error: 'at least continuity.backoff_ms',
  });
const companion = z.strictObject({ on_exit: z.enum(['restart-process', 'restart-target']) });
const rehearsal = z.strictObject({
  timeout_ms: durationMs(HOUR_MS).default(DEFAULT_REHEARSAL_MS),
  copy_limit_bytes: positive(Number.MAX_SAFE_INTEGER).default(DEFAULT_COPY_LIMIT_BYTES),
  network: z.boolean().optional(),
  replay: z.enum(['stop', 'warn', 'off']).optional(),
  /** What follows if pages, data or processes are worse on the copy than with the live version. Unset: a stop. */
  compare: z.enum(['stop', 'warn', 'off']).optional(),
  /** The router keeps recent requests of logged-in users in memory, for the replay (S1). */
  logged_in: z.boolean().optional(),
  /** A deployment that nobody watches, of a new image or a polled commit, waits for a look before it goes live. */
  look: z.boolean().optional(),
  skip_paths: z
    .array(z.string().regex(/^\/[^*?\s]*\*?$/, 'a path such as "/report" or "/admin/*"'))
    .max(256)
    .optional(),
});

const watch = z.strictObject({ roll_back: z.boolean().optional(), duration: span('10s', '1h').optional() });

const retention = z.strictObject({
  releases: z.int().min(2).max(1_000).default(5),
  cache_bytes: z.int().min(0).optional(),
});

const steward = z.strictObject({ user: word, store: absolutePath });

const region = z.strictObject({
  warm_copies: z.int().min(0).max(16).default(1),
  group: id.optional(),
  failover_without_confirmation: z.boolean().optional(),
  /** The operator's word that every member has the host paths, volumes and devices that a project uses. */
  same_host_resources: z.boolean().optional(),
  files: z.union([z.literal('continuous'), span('1s', '1d')], '"continuous", or a time such as "15m"').prefault('15m'),
});

/** The schema of a binding, by top-level field. */
export const bindingShape = {
  schema: z.literal('idunn.binding/v1'),
  target,
  /** Version 0.3.0 wrote it. It stands only for `route.trusted_proxies = []`. */
  defaults: z.literal(DEFAULTS_NAME).optional(),
  node: id.default(OWN_NODE),
  replicas: positive(1_000).default(1),
  /** The name of a file in `policies/`, without its extension. */
  policy: id.optional(),
  /** The tenant whose sockets can reach the target. If omitted, only the operator's can. */
  tenant: tenantName.optional(),
  /** The app that this server or sibling is deployed, shown, backed up and removed with. */
  part_of: target.optional(),
  /** The lasting consents that the operator has given with `--accept`. */
  accept: z
    .array(z.string().refine(isLasting, 'a lasting consent, such as "no-backup:/srv/media"'))
    .max(LIST_LIMIT)
    .optional(),
  source,
  compose: composeTable.optional(),
  prebuilt: prebuiltTable.optional(),
  /** The login for the service's image. It goes to no other registry than `host`, whatever a recipe names (I11). */
  registry: z
    .strictObject({
      host: z.string().regex(REGISTRY_HOST_PATTERN, 'HOST or HOST:PORT'),
      user: accessShape.token_user.unwrap(),
      token: reference,
    })
    .optional(),
  /** What Idunn may install, in the version that the recipe asks for. */
  tools: z.array(z.enum(TOOL_NAMES)).max(LIST_LIMIT).optional(),
  runner: z.record(id, runner).default({}),
  network: z.record(id, network).default({}),
  interpreter: z.record(program, interpreter).default({}),
  roots: roots.default({}),
  state: state.optional(),
  workload: workload.default(workload.parse({})),
  environment: z.record(environmentName, launchWordOrSecret).default({}),
  /** By variable, the shared variable whose value Idunn copies into `environment` at each change. */
  shared_variables: z.record(environmentName, environmentName).optional(),
  operator_slot: z.record(id, word).default({}),
  secret: z.record(secretName, secretTable).default({}),
  capabilities: list(contractName),
  external_capability: list(externalCapability),
  ...graphShape,
  endpoint: endpoint.optional(),
  route: route.optional(),
  /** Replaces the recipe's health check. */
  health: z.strictObject({ path: composeTable.shape.health }).optional(),
  signer: z.strictObject({ public_key: publicKey }).optional(),
  trust: z.strictObject({ anchors: absolutePath }).optional(),
  limits: limits.default(limits.parse({})),
  rollout: rollout.default(rollout.parse({})),
  deadlines: deadlines.default(deadlines.parse({})),
  continuity: continuity.default({}),
  process: z.record(id, companion).optional(),
  rehearsal: rehearsal.default(rehearsal.parse({})),
  watch: watch.optional(),
  retention: retention.default({ releases: 5 }),
  steward: steward.optional(),
  region: region.optional(),
  forge: forgeTable.optional(),
  ...previewShape,
} as const;

export type BindingShape = typeof bindingShape;
type Written = { readonly [K in keyof BindingShape]: z.infer<BindingShape[K]> };
/** No file names these drivers. A binding gets one when its `node` is a cluster of the fleet, or it has `[compose]`. */
type ImpliedDriver = 'kubernetes' | 'compose';
type Workload = Omit<Written['workload'], 'driver'> & { driver: Written['workload']['driver'] | ImpliedDriver };
/** The fleet adds `within` to a secret that names one of its servers. */
type Secrets = Record<string, Written['secret'][string] & { within?: { before: string; after: string } }>;
export type Binding = Omit<Written, 'workload' | 'secret'> & { readonly workload: Workload; readonly secret: Secrets };

function isPublicKey(text: string): boolean {
  const bytes = Buffer.from(text, 'base64');
  return bytes.length === 32 && bytes.toString('base64') === text;
}
