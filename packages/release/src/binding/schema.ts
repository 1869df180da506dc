import { TOOL_NAMES } from '@idunn/kernel';
import { z } from 'zod';
import {
  absolutePath,
  contractName,
  cronExpression,
  durationMs,
  environmentName,
  HOUR_MS,
  id,
  isHostName,
  machinePath,
  objectId,
  port,
  positive,
  program,
  ref,
  relativePath,
  secretName,
  target,
  timeZone,
  word,
} from '../configuration/fields.ts';
import { span } from '../configuration/span.ts';
import { tenantName } from '../fleet/tenants.ts';
import { PROTECTIONS } from '../model/drivers.ts';
import { OWN_NODE } from '../model/graph.ts';
import { REGISTRY_HOST_PATTERN } from '../package/reference.ts';
import { PUSHED_ORIGIN, PUSHED_REF } from '../source/origin.ts';
import { accessShape, origin } from './access.ts';
import { generatedShape } from './generated.ts';
import { externalCapability, graphShape } from './graph.ts';
import { packageShape } from './package.ts';
import { prebuiltTable } from './prebuilt.ts';
import { launchWordOrSecret, secretTable, wordOrSecret } from './secrets.ts';

export const DEFAULT_HOLD_MS = 2_000;
export const DEFAULT_HOLD_REQUESTS = 1_024;
export const DEFAULT_REHEARSAL_MS = 30_000;
export const DEFAULT_COPY_LIMIT_BYTES = 1_024 ** 3;

const LIST_LIMIT = 256;
const MEBIBYTE = 1_048_576;
const list = <T extends z.ZodType>(item: T) => z.array(item).max(LIST_LIMIT).default([]);
const DAY_MS = 24 * HOUR_MS;
const routeName = z
  .string()
  .refine(
    (text) => isHostName(text.replace(/^\*\./, '')),
    'a host name in lower case, "*." in front for one label of any name',
  );

const pathPrefix = z
  .string()
  .max(256)
  .regex(
    /^(?:\/(?!\.\.?(?:\/|$))[\w.~-]+)+$/,
    'a path such as "/api", of letters, digits and "-._~", without a last slash; for "/", leave prefixes out',
  );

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

/** An external destination as `host:port`: a name or an IPv4 address, and exactly one port. */
const place = z
  .string()
  .max(260)
  .regex(/^[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?:[1-9][0-9]{0,4}$/, 'host:port, the host in lower case')
  .refine((text) => Number(text.split(':')[1]) <= 65_535, 'a port of at most 65535');

const network = z.strictObject({
  hosts: z.array(place).min(1).max(LIST_LIMIT),
  connections: positive(1_024).default(32),
  max_bytes: positive(Number.MAX_SAFE_INTEGER).default(4_096 * MEBIBYTE),
});

/** The kernel's smallest quota is a hundredth of a core. */
const cpuMillis = z.int().min(10).max(1_000_000);

const runnerMount = z.strictObject({ source: absolutePath, destination: absolutePath.optional() });

const registry = z
  .string()
  .max(260)
  .regex(/^[a-z0-9][a-z0-9.-]*(?::\d+)?(?:\/[a-z0-9][\w.-]*)*$/, 'a registry such as "docker.io", or "ghcr.io/acme"');

const runner = z.strictObject({
  kind: z.enum(['host-native', 'bubblewrap', 'container', 'dockerfile']),
  /** With `container`: the image by digest. */
  image: word.optional(),
  /** With `dockerfile`: where its images may come from. */
  registries: z.array(registry).max(LIST_LIMIT).optional(),
  allowed_programs: z.record(program, machinePath).default({}),
  environment: z.record(environmentName, wordOrSecret).default({}),
  network: id.optional(),
  mount: list(runnerMount),
  devices: list(absolutePath),
  memory_bytes: positive(Number.MAX_SAFE_INTEGER).optional(),
  processes: positive(1_000_000).optional(),
  cpu_millis: cpuMillis.optional(),
});

/** `path` for the host's own interpreter, `input` for one that is a pinned input of the recipe. */
const interpreter = z.strictObject({
  origin: z.enum(['host', 'input']).default('host'),
  path: machinePath.optional(),
  input: id.optional(),
  /** Whether the interpreter may precompile a recipe's `[[compiled]]` files. */
  compile: z.boolean().optional(),
});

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
  /** The same for a MySQL store. */
  mysql: z.strictObject({ secret: secretName }).optional(),
  own_database: z.boolean().optional(),
  overlap: z.boolean().optional(),
  transition: z.enum(['none', 'migrate', 'fresh-root']).default('none'),
  irreversible_cut: z.enum(['refuse', 'permit']).default('refuse'),
  require_undo: z.boolean().optional(),
  backup_on_deploy: z.boolean().optional(),
  backup_in_parts: z.boolean().optional(),
  backup_root: absolutePath.optional(),
  backup_schedule: cronExpression.optional(),
  backup_time_zone: timeZone.unwrap().optional(),
  backup_keep: z.int().min(1).max(1_000).optional(),
  backup_try_days: z.int().min(0).max(365).optional(),
  /** A group for the state, in addition to the workload's own users. `gid` must match the name. */
  group: z.strictObject({ name: accountName, gid: groupId }).optional(),
});

const workload = z.strictObject({
  driver: z.enum(['process', 'systemd', 'container', 'nomad', 'static-release']).default('process'),
  single_process: z.boolean().default(false),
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
});

const endpoint = z.strictObject({
  host: z
    .ipv4('an IPv4 address of the target’s machine')
    .refine((host) => host !== '0.0.0.0', 'a single address of the target’s machine')
    .default('127.0.0.1'),
  from_port: port.optional(),
  to_port: port.optional(),
});

const listen = z.strictObject({ host: z.string().min(1).max(255).default('127.0.0.1'), port });
const keyPair = { certificate: absolutePath, key: absolutePath };

const STICKY = 'true, false or "cookie:NAME"';

const route = z.strictObject({
  driver: z.enum(['router', 'haproxy', 'nginx', 'nginx-stream']).default('router'),
  name: id.optional(),
  protocol: z.enum(['http', 'tcp']).default('http'),
  listen,
  /** The host names that distinguish the route from others on the same address. */
  names: list(routeName),
  /** The path prefixes that distinguish the route from others with the same names. */
  prefixes: z.array(pathPrefix).min(1).max(64).optional(),
  strip_prefix: z.boolean().optional(),
  sticky: z.union([z.boolean(), z.string().regex(/^cookie:[\w!#$%&'*+.^`|~-]{1,128}$/, STICKY)], STICKY).optional(),
  tls: z
    .strictObject({
      acme: z.boolean().optional(),
      certificate: absolutePath.optional(),
      key: absolutePath.optional(),
      more: z.array(z.strictObject(keyPair)).max(63).default([]),
      http2: z.boolean().optional(),
    })
    .optional(),
  redirect: listen.optional(),
  proxy_protocol: z.boolean().default(false),
  /** Peers whose forwarded headers are trusted. Defaults to every peer on loopback. */
  trusted_proxies: z
    .array(z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()], 'an IP address, or a range such as 10.0.0.0/8'))
    .max(256)
    .optional(),
  idle_ms: durationMs(DAY_MS).default(HOUR_MS),
  configuration: absolutePath.optional(),
  firewall: z.boolean().default(false),
  access_log: z.boolean().optional(),
  hold_ms: durationMs(60_000).default(DEFAULT_HOLD_MS),
  hold_requests: positive(100_000).default(DEFAULT_HOLD_REQUESTS),
  hold_bytes: positive(1_024 * MEBIBYTE).default(16 * MEBIBYTE),
  limits: z
    .strictObject({
      body_bytes: positive(Number.MAX_SAFE_INTEGER).optional(),
      first_byte_ms: durationMs(DAY_MS).optional(),
      connections: positive(1_000_000).optional(),
    })
    .optional(),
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
  files: z.union([z.literal('continuous'), span('1s', '1d')], '"continuous", or a time such as "15m"').prefault('15m'),
});

/** The schema of a binding, by top-level field. */
export const bindingShape = {
  schema: z.literal('idunn.binding/v1'),
  target,
  node: id.default(OWN_NODE),
  replicas: positive(1_000).default(1),
  /** The name of a file in `policies/`, without its extension. */
  policy: id.optional(),
  /** The tenant whose sockets can reach the target. If omitted, only the operator's can. */
  tenant: tenantName.optional(),
  /** The app that this server or sibling is deployed, shown, backed up and removed with. */
  part_of: target.optional(),
  source,
  prebuilt: prebuiltTable.optional(),
  /** The login for the service's image. It goes to no other registry than `host`, whatever a recipe names (I11). */
  registry: z
    .strictObject({
      host: z.string().regex(REGISTRY_HOST_PATTERN, 'HOST or HOST:PORT'),
      user: accessShape.token_user.unwrap(),
      token: accessShape.token.unwrap(),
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
  operator_slot: z.record(id, word).default({}),
  secret: z.record(secretName, secretTable).default({}),
  capabilities: list(contractName),
  external_capability: list(externalCapability),
  ...graphShape,
  endpoint: endpoint.optional(),
  route: route.optional(),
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
} as const;

export type BindingShape = typeof bindingShape;
type Written = { readonly [K in keyof BindingShape]: z.infer<BindingShape[K]> };
/** No file names the driver `kubernetes`. A binding gets it when its `node` is a cluster of the fleet. */
type Workload = Omit<Written['workload'], 'driver'> & { driver: Written['workload']['driver'] | 'kubernetes' };
/** The fleet adds `within` to a secret that names one of its servers. */
type Secrets = Record<string, Written['secret'][string] & { within?: { before: string; after: string } }>;
export type Binding = Omit<Written, 'workload' | 'secret'> & { readonly workload: Workload; readonly secret: Secrets };

function isPublicKey(text: string): boolean {
  const bytes = Buffer.from(text, 'base64');
  return bytes.length === 32 && bytes.toString('base64') === text;
}
