import { z } from 'zod';
import { httpsUrl, id, port, positive, target, word } from '../document/fields.ts';
import { catalogueTables } from './catalogues.ts';
import { checkersTable } from './checkers.ts';
import { clusterTables } from './clusters.ts';
import { containersTable } from './containers.ts';
import { haproxyTable } from './haproxy.ts';
import { machinesTable } from './machines.ts';
import { nginxTable } from './nginx.ts';
import { nomadTable } from './nomad.ts';
import { offsiteTable } from './offsite.ts';
import { pageTable } from './page.ts';
import { regionTable } from './region.ts';
import { registryTable } from './registry.ts';
import { telemetryTable } from './telemetry.ts';
import { socketTables } from './tenants.ts';

/** An absolute path, or one relative to the fleet directory. */
const directory = word.min(1).max(4_096);

const account = z.string().regex(/^[a-z_][a-z0-9_.-]{0,31}$/i, 'the name of a user of this machine');

const placement = z.strictObject({ nodes: z.array(id).min(1).max(256) });
const notifier = z
  .strictObject({
    id,
    webhook: z
      .url({ protocol: /^https?$/ })
      .max(2_048)
      .optional(),
    /** A file with the token that is sent as a bearer; never the token itself. */
    token_file: word.min(1).max(4_096).startsWith('/', 'an absolute path').optional(),
    /** A file with the secret that each delivery is signed with; never the secret itself. */
    secret_file: word.min(1).max(4_096).startsWith('/', 'an absolute path').optional(),
    command: z.array(word.min(1).max(4_096)).min(1).max(64).optional(),
    /** Sends only incidents with these codes. Defaults to all incidents. */
    codes: z.array(word).min(1).max(256).optional(),
  })
  .refine(({ webhook, command }) => (webhook === undefined) !== (command === undefined), 'either webhook or command')
  .refine(
    ({ webhook, token_file }) => token_file === undefined || webhook !== undefined,
    'token_file belongs to webhook',
  )
  .refine(
    ({ webhook, secret_file }) => secret_file === undefined || webhook !== undefined,
    'secret_file belongs to webhook',
  );
export type NotifierFile = z.infer<typeof notifier>;

const members = z.array(target).min(1).max(10_000);

/** The schema of fleet.toml, by top-level field. */
export const fleetShape = {
  schema: z.literal('idunn.fleet/v1'),
  id,
  /** How a deployment is printed without a terminal. If omitted, `phases`, which older scripts may read. */
  progress: z.enum(['stages', 'phases']).optional(),
  directories: z
    .strictObject({
      state: directory.optional(),
      runtime: directory.optional(),
      releases: directory.optional(),
      logs: directory.optional(),
      cache: directory.optional(),
    })
    .default({}),
  ports: z.strictObject({ from: port, to: port }).default({ from: 20_000, to: 29_999 }),
  daemon: z
    .strictObject({
      /** How many commands may queue behind one target's running transaction. */
      queue_depth: positive(16).default(8),
      /** How many targets of one batch are processed concurrently. */
      parallel: positive(64).optional(),
      /** How long after its scheduled time a deployment may still begin its handover. */
      lateness_ms: positive(86_400_000).optional(),
    })
    .default({ queue_depth: 8 }),
  source: z
    .strictObject({
      /** The account that reads repositories for a root daemon. */
      reader: account.optional(),
      /** Accounts whose local repositories are read. */
      origin_owners: z.array(account).max(64).default([]),
    })
    .default({ origin_owners: [] }),
  containers: containersTable.optional(),
  acme: z
    .strictObject({
      directory: httpsUrl('the https URL of an ACME directory').max(2_048),
      agree_to_terms: z.literal(true, 'true, once you agree to the terms of service of the authority'),
      contact: z.email('an e-mail address').max(254).optional(),
      /** A lego to use instead of the one that Idunn downloads, and further options for it. */
      lego: z
        .array(word.min(1).max(4_096))
        .max(32)
        .refine((argv) => argv[0]?.startsWith('/'), 'an absolute path, and then options')
        .optional(),
      /** A CA file to trust for the ACME directory, instead of the public roots. */
      ca_file: word.min(1).max(4_096).startsWith('/', 'an absolute path').optional(),
    })
    .optional(),
  /** The ladder that the page shows. */
  ladder: z.strictObject({ file: directory, places: directory.optional() }).optional(),
  catalogue: catalogueTables.optional(),
  checker: checkersTable.optional(),
  cluster: clusterTables.optional(),
  haproxy: haproxyTable.optional(),
  machines: machinesTable.optional(),
  region: regionTable.optional(),
  registry: registryTable.optional(),
  nginx: nginxTable.optional(),
  notify: z.array(notifier).max(16).default([]),
  nomad: nomadTable.optional(),
  offsite: offsiteTable.optional(),
  page: pageTable.optional(),
  socket: socketTables.optional(),
  telemetry: telemetryTable.optional(),
  profiles: z
    .record(
      id,
      z.union(
        [members, z.strictObject({ targets: members, placement: placement.optional() })],
        'a list of targets, or a table with targets',
      ),
    )
    .default({}),
} as const;

export type FleetShape = typeof fleetShape;
export type FleetFile = { readonly [K in keyof FleetShape]: z.infer<FleetShape[K]> };
