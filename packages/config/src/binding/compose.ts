import { SERVER_KINDS } from '@idunn/kernel';
import { z } from 'zod';
import { environmentName, id, relativePath, secretName } from '../document/fields.ts';
import { list, MEBIBYTE, REPLICA_LIMIT } from '../document/limits.ts';
import { recipeShape } from '../recipe/schema.ts';
import { dailySchedule } from '../schedule/schedule.ts';
import { cpuMillis } from './build-tables.ts';
import { jobsTable } from './jobs.ts';
import { websiteAddress } from './route.ts';

const CONTRACT_LIMIT = 16;
const GRANT_LIMIT = 512;
const LEFT_OUT_LIMIT = 128;
const VARIABLE_LIMIT = 1_024;

export const composeName = z.string().regex(/^[a-zA-Z0-9][\w.-]{0,127}$/, 'a name as in the compose file');

const website = z
  .string()
  .regex(/^\w[\w.-]{0,127}(?::[1-9]\d{0,4})?$/, 'a service and the port in its container, such as "web:8080"')
  .refine((text) => Number(text.split(':')[1] ?? 1) <= 65_535, 'a port up to 65535');

const healthPath = z
  .string()
  .regex(/^\/[\u0021-\u007e]{0,1023}$/, 'a path that begins with a slash, in printable ASCII');

/** `[compose.websites.NAME]`: a website beside the one of `[route]`. */
const furtherWebsite = websiteAddress.extend({
  to: website.refine((text) => text.includes(':'), 'a service and the port in its container, such as "api:8000"'),
  health: healthPath.optional(),
});

const untrackedFile = z.union(
  [z.strictObject({ secret: secretName }), z.array(environmentName).max(VARIABLE_LIMIT)],
  '{ secret = "NAME" }, or a list of variables',
);

const server = z.strictObject({
  kind: z.enum(SERVER_KINDS),
  version: z.string().regex(/^\d[\w.-]{0,63}$/, 'a tag such as "17" or "17-alpine"'),
  variables: z.record(environmentName, z.enum(['url', 'host', 'port', 'user', 'password', 'database'])),
});

const contracts = z
  .array(z.strictObject({ id: id.optional(), kind: id, path: relativePath }))
  .max(CONTRACT_LIMIT)
  .refine(
    (all) => new Set(all.map((one) => one.id ?? one.kind)).size === all.length,
    'contracts of one kind, each with an id of its own',
  );

const containerLimits = z.strictObject({
  memory_bytes: z
    .int()
    .min(6 * MEBIBYTE, 'at least 6 MiB, which Docker requires')
    .optional(),
  cpu_millis: cpuMillis.optional(),
});

/** `[compose]`: the service is a Compose project, and its repository needs no recipe. */
export const composeTable = z.strictObject({
  /** Defaults to the files that Compose would take in each commit. */
  files: z.array(relativePath).min(1).max(16).optional(),
  dockerfile: relativePath.optional(),
  servers: z.array(server).max(SERVER_KINDS.length).optional(),
  profiles: list(composeName),
  follow_tags: z
    .string()
    .refine((text) => dailySchedule(text) !== null, 'a time of day, such as "04:00" or "04:00 Europe/Oslo"')
    .optional(),
  leave_out: z.array(composeName).min(1).max(LEFT_OUT_LIMIT).optional(),
  website: website.optional(),
  health: healthPath.optional(),
  websites: z.record(composeName, furtherWebsite).optional(),
  contract: contracts.optional(),
  capability: recipeShape.capability,
  dependency: recipeShape.dependency,
  ordering: recipeShape.ordering,
  conflicts: recipeShape.conflicts,
  jobs: jobsTable(composeName).optional(),
  limits: z.record(composeName, containerLimits).optional(),
  replicas: z.record(composeName, z.int().min(1).max(REPLICA_LIMIT, `at most ${REPLICA_LIMIT} containers`)).optional(),
  grants: z
    .array(z.string().regex(/^[a-z][a-z-]*(?::\P{Cc}{1,4096})?$/u, 'a grant such as "root" or "port:0.0.0.0:25"'))
    .max(GRANT_LIMIT)
    .default([]),
  other_ports: z.enum(['refuse', 'closed']).optional(),
  public_images: z.boolean().optional(),
  untracked: z.record(relativePath, untrackedFile).default({}),
  take_over: composeName.optional(),
});

export type ComposeBinding = z.infer<typeof composeTable>;
export type BoundWebsite = z.infer<typeof furtherWebsite>;
