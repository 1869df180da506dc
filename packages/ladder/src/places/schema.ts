import { z } from 'zod';
import { MAIN_STORE } from '../data/watermark.ts';
import { SERVICE_ACCOUNT } from './service-account.ts';

/** The one version of the places file that this package reads. */
export const PLACES_VERSION = 'idunn.places/v1';

const path = z.string().min(1).max(4_096);
const word = z.string().min(1).max(1_024);
const statement = z.strictObject({ what: word, statement: z.string().min(1).max(65_536) });
const statements = z.array(statement).max(100).default([]);
const counted = z.array(word).max(100);
const watermark = z
  .strictObject({ mark: z.strictObject({ table: word, column: word }).optional(), count: counted.default([]) })
  .optional();

/** What runs a slot. */
const runs = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('kubernetes'),
    /** A kubeconfig, or the directory of a service account's credentials. The default is the pod's own account. */
    kubeconfig: path.optional().transform((given) => given ?? SERVICE_ACCOUNT),
    context: word.optional(),
    ingress_class: word.optional(),
    /** What happens to fields that another manager owns. */
    conflicts: z.enum(['refuse', 'take']).default('refuse'),
  }),
  z.strictObject({
    kind: z.literal('idunn'),
    fleet: path,
    /** The file of the key that authorizes releases of this fleet. */
    authorizer: path.optional(),
  }),
]);

const sqlite = z.strictObject({ kind: z.literal('sqlite'), path, watermark, neutralise: statements });
const directory = z.strictObject({ kind: z.literal('directory'), path });
const postgres = z.strictObject({
  kind: z.literal('postgres'),
  host: word,
  port: z.int().min(1).max(65_535).default(5_432),
  user: word,
  database: word,
  password_file: path.optional(),
  watermark,
  neutralise: statements,
});
const mysql = postgres.extend({
  kind: z.literal('mysql'),
  port: z.int().min(1).max(65_535).default(3_306),
  /** MySQL's names have at most 64 characters, and a load adds `_incoming`. */
  database: word.refine((name) => /^[\w$-]{1,55}$/.test(name), 'at most 55 letters, digits, _, $ or -'),
});
const store = z.discriminatedUnion('kind', [sqlite, directory, postgres, mysql]);

/** A store's name becomes that of a directory in a bundle. */
const storeName = z.string().regex(/^[a-z0-9][a-z0-9_-]{0,62}$/);

const ofAnyData = {
  description: word,
  /** How the slot is quiesced while its data is replaced. */
  standstill: z.enum(['nothing-runs', 'sleep']),
  /** In a fleet, the target that uses the data. `standstill: sleep` stops only that one. */
  target: word.optional(),
  /** The stores that are dumped, compared and replaced together with this one. */
  further_stores: z
    .record(storeName, store)
    .refine((stores) => !Object.hasOwn(stores, MAIN_STORE), `${MAIN_STORE} is the name of the first store`)
    .optional(),
};

const data = z.discriminatedUnion('kind', [
  sqlite.extend(ofAnyData),
  directory.extend(ofAnyData),
  postgres.extend(ofAnyData),
  mysql.extend(ofAnyData),
]);

/** A service of a fleet, and how a copy for it is scrubbed. */
const service = z.strictObject({
  name: word,
  neutralise: statements,
  scrub: z.union([z.array(word).min(1), z.literal(false)], 'a command such as [bin/scrub], or false').optional(),
  /** For a Compose project: the container in which `scrub` runs, if not the website's. */
  container: word.optional(),
  uploads: z.boolean().default(true),
});

/**
 * What a ladder file does not say: what runs each slot and where its data is. Paths are absolute or relative to the
 * file. Secrets are named by file, never written into it.
 */
export const placesSchema = z.strictObject({
  apiVersion: z.literal(PLACES_VERSION),
  /** The audit log, appended to by every command that changes something. */
  audit: path,
  /** A ladder file that no other can override: the slots that it guards stay guarded. */
  baseline: path.optional(),
  demotions: z.enum(['refuse', 'report-and-keep-guarded']).default('refuse'),
  slots: z.record(
    z.string(),
    z.strictObject({ runs: runs.optional(), service: service.optional(), data: data.optional() }),
  ),
});

export type PlacesFile = z.infer<typeof placesSchema>;
export type RunsPlace = z.infer<typeof runs>;
export type ServicePlace = z.infer<typeof service>;
export type DataPlace = z.infer<typeof data>;
/** A slot that is a fleet of Idunn. */
export type FleetPlace = Extract<RunsPlace, { kind: 'idunn' }>;
export type MysqlPlace = z.infer<typeof mysql>;
export type PlacedStore = z.infer<typeof store>;

/** A slot's stores by name. */
export const storesOfPlace = (place: DataPlace): ReadonlyMap<string, PlacedStore> =>
  new Map([[MAIN_STORE, place], ...Object.entries(place.further_stores ?? {})]);
