import { STORE_KINDS } from '@idunn/kernel/server-kinds';
import { z } from 'zod';
import { namedGroup } from './launch.ts';
import { projectState } from './project.ts';
import { secret } from './secret.ts';

export const stateStore = z.object({
  id: z.string(),
  kind: z.enum(STORE_KINDS),
  /** The store's path, relative to the state root. */
  path: z.string(),
});

/** A store in a database server. Its database is named after the state's id. */
export const postgresStore = z.object({
  id: z.string(),
  /** The secret with the URL by which Idunn itself connects to the server. No program gets this URL. */
  secret,
  /** A pooler's `[{role}.PROJECT@]HOST:PORT`. Programs connect there; Idunn and migrations connect directly. */
  pooler: z.exactOptional(z.string()),
  /** The variables that carry a program's login, each as a text with placeholders such as `{state-url:db}`. */
  variables: z.record(z.string(), z.string()),
  /** Two builds of the service may write side by side, if the rehearsal finds that the old one survives. */
  overlap: z.exactOptional(z.literal(true)),
  /** The service is in a region, so the URL must name the same server on every machine. */
  inRegion: z.exactOptional(z.literal(true)),
  /** Every deployment takes a backup, even if it changes nothing in the database. */
  backupOnDeploy: z.exactOptional(z.literal(true)),
});

export const state = z.object({
  /** The state's id. It belongs to the target, never to a release (F20). */
  stateId: z.string(),
  schema: z.string(),
  /** Schemas that this build can open; the schema itself is always among them. */
  accepts: z.array(z.string()),
  root: z.string(),
  /** The stores in the root. */
  stores: z.array(stateStore),
  /**
   * A file in a store, relative to the root, that the program never deletes. If it is missing, the data counts as lost.
   */
  essential: z.exactOptional(z.string()),
  postgres: z.exactOptional(postgresStore),
  /** A store in MySQL or MariaDB. It has no `pooler` and no `overlap`, and its lease is a file in the state root. */
  mysql: z.exactOptional(postgresStore),
  /**
   * Two builds may write to the stores in the root side by side, as one user, if the rehearsal finds that the old one
   * survives. `backupOnDeploy`: every deployment takes a backup, even if it changes nothing.
   */
  sharedWriters: z.exactOptional(z.object({ backupOnDeploy: z.exactOptional(z.literal(true)) })),
  /** Set for a Compose project. Its one store holds every volume. */
  project: z.exactOptional(projectState),
  /** A deployment's backup of many files is a directory, which shares unchanged files with earlier ones. */
  backupInParts: z.exactOptional(z.literal(true)),
  /** Which folders a copy of a project's data links, and does not copy. */
  folderLinks: z.exactOptional(
    z.object({
      /** Large folders are linked unless this is false. */
      large: z.exactOptional(z.boolean()),
      /** The operator's choice for single folders, by their names in the compose file. */
      folders: z.exactOptional(z.record(z.string(), z.enum(['link', 'copy']))),
    }),
  ),
  /** Set for a preview. A temporary server with a copy of this state sees only its own files, and has no network. */
  isolated: z.exactOptional(z.literal(true)),
  /**
   * The group of the state's files. Defaults to the workload's own group. Set only if the workload has its own user.
   */
  group: z.exactOptional(namedGroup),
  /**
   * Where the lease row is stored. `rows`: in every SQLite store, where each write checks it. `file`: next to the owner
   * claim, because the program would never check it. In that case only the exit of every process is a fence.
   */
  lease: z.enum(['rows', 'file']),
  /**
   * The strongest proof that any of the stores needs. `sessions-ended`: PostgreSQL is the only store, and its server
   * locks the old processes out.
   */
  fence: z.enum(['epoch-raised', 'tree-empty', 'sessions-ended']),
});

export const rehearsal = z.object({
  /** The time allowed from starting the program on the copy to its first good reading. */
  timeoutMs: z.number(),
  /** The most data to copy. A larger database keeps its schema and small tables. Shared blocks do not count. */
  copyLimitBytes: z.number(),
  /** The program keeps network access, so it reaches its real providers. If omitted, it has no network. */
  network: z.exactOptional(z.literal(true)),
});

export const region = z.object({
  /** How many other machines keep a copy of the service's data, and so are ready to take over. */
  warmCopies: z.int(),
  /** The name of a group. Services of one group go to different machines where that is possible. */
  group: z.string().nullable(),
  /** How often its stores of kind `files` are copied; `null`: continuously. */
  filesEveryMs: z.number().nullable(),
  /** Another machine takes the service when its home is silent. The fence in its database replaces the end proof. */
  failsOverOnSilence: z.exactOptional(z.literal(true)),
  /**
   * What the service uses on its own machine, and so moves with: services, or something shared such as `network:NAME`.
   */
  beside: z.exactOptional(z.array(z.string())),
  /** The service in `beside` that is this service's database server. */
  storeIn: z.exactOptional(z.string()),
  /** The service is a server that Idunn runs. Its files are copied block by block, as they were at one instant. */
  isServer: z.exactOptional(z.literal(true)),
});
